package import BoardRules

extension NewJob {
    /// Gives a follow-up job without an id one that follows from the consumed claim and what the job says. When the request is
    /// made again, it is the same, so the cluster recognises it.
    /// - Parameters:
    ///   - fence: of the claim that is consumed.
    ///   - index: among the follow-ups.
    package mutating func deriveID(from consumed: JobID, fence: UInt64, index: Int) {
        guard hasGeneratedID else { return }
        let post = Command.post(board: "", jobs: [normalized.withoutExplicitSame])
        let content = CommandCodec.encode([SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: post)])
        let digest = ContentDigest(of: Array("\(consumed) \(fence) \(index) ".utf8) + content)
        generate(JobID(derivedFrom: digest))
    }
}
