import BoardRules
import Testing

/// A repeated request that is refused waits for the writes in flight, since its first copy may be among them. If the log then
/// has no record of that copy's outcome, the refusal must not claim that nothing was applied.
@Suite struct RepeatedRefusalTests {
    private static let missingJob = Command.purge(board: "default", job: JobID(high: 0x4000, low: 9))
    private static let post = Command.post(
        board: "default", jobs: [NewJob(id: JobID(high: 0x4000, low: 1), name: "work", details: Array("{}".utf8))])

    /// Repeats `command` while `inFlight` of the same session waits for the disk, and returns the refusal.
    private func refusal(of command: Command, during inFlight: Command) throws -> JobboardError? {
        var node = try LoneNode()
        let session = try node.session()
        node.isSlow = true
        node.ask(SessionCommand(session: session, sequence: 2, acknowledgedBelow: 1, command: inFlight))
        let copy = node.ask(
            SessionCommand(session: session, sequence: 1, acknowledgedBelow: 1, command: command), isRepeated: true)
        #expect(node.answer(copy) == nil)
        node.finishWrites()
        node.pass(milliseconds: 20)
        if case .refused(let error)? = node.answer(copy) { return error }
        return nil
    }

    @Test func `a refusal is final if the session shows that no copy was applied`() throws {
        #expect(try refusal(of: Self.missingJob, during: Self.post)?.outcome == .notApplied)
    }

    @Test func `the outcome is unknown if the session ends meanwhile`() throws {
        #expect(try refusal(of: Self.missingJob, during: .closeSession)?.outcome == .unknown)
    }

    @Test func `the outcome is unknown for a command whose outcomes the log does not keep`() throws {
        let invalid = Command.openOwningSession(SessionKey(high: 5, low: 5), who: "", ttlMilliseconds: 0)
        #expect(try refusal(of: invalid, during: Self.post)?.outcome == .unknown)
    }
}
