package import BoardRules

extension Command {
    private static var maxSharedJobs: Int { 16 }
    private static var maxSharedBytes: Int { 16 << 10 }

    /// The size of its large parts, if a client may put it into an exchange with other callers' commands. Nil if it would harm
    /// those: it is large, the node may have to look for its dependencies on disk, or it has a `refusal`.
    package var sharedBytes: Int? {
        switch self {
        case .post(let board, let jobs): sharedBytes(names: board.utf8.count, body: 0, jobs)
        case .claim(let board, _, let who, _, _, _): sharedBytes(names: board.utf8.count + who.utf8.count, body: 0)
        case .claimNext(let want) where want.count <= Self.maxSharedJobs && want.names.isEmpty:
            sharedBytes(names: want.board.utf8.count + want.who.utf8.count + (want.name?.utf8.count ?? 0), body: 0)
        case .consume(let claim, let result, let jobs): sharedBytes(names: claim.nameBytes, body: result?.count ?? 0, jobs)
        case .extend(let claim, _, let progress, let checkpoint):
            sharedBytes(names: claim.nameBytes, body: (progress?.count ?? 0) + (checkpoint?.count ?? 0))
        case .abandon(let claim, _, let text), .trash(let claim, let text):
            sharedBytes(names: claim.nameBytes, body: text?.utf8.count ?? 0)
        case .abandonUnstarted(let claim, _): sharedBytes(names: claim.nameBytes, body: 0)
        case .workflow(.record(let want)) where want.isRace || !want.unhandled.isEmpty || want.hasConversation: nil
        case .workflow(.record(let want)) where want.steps.count + (want.wait?.names.count ?? 0) <= Self.maxSharedJobs:
            sharedBytes(names: facts.longestName, body: facts.jsonBytes + (want.hold?.utf8.count ?? 0), want.children)
        case .workflow(.signal(_, _, _, let value)): sharedBytes(names: facts.longestName, body: value.count)
        default: nil
        }
    }

    /// `refusal` is slow, and short names without options can't have one.
    @inline(__always)
    private func sharedBytes(names: Int, body: Int, _ jobs: [NewJob] = []) -> Int? {
        guard jobs.count <= Self.maxSharedJobs else { return nil }
        var names = names
        var bytes = body
        var hasOptions = false
        for offset in jobs.indices {
            names += jobs[offset].name.utf8.count
            bytes += jobs[offset].textBytes
            hasOptions = hasOptions || jobs[offset].options != nil
        }
        guard bytes <= Self.maxSharedBytes else { return nil }
        guard hasOptions || names > RequestBounds.nameBytes else { return bytes }
        return jobs.haveDependencies || refusal != nil ? nil : bytes
    }
}

extension ClaimCredential {
    fileprivate var nameBytes: Int { board.utf8.count + who.utf8.count }
}
