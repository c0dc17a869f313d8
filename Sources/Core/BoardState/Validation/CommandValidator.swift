package import Primitives

/// Finds the mistakes in a command that don't depend on the state of the boards: a name that is too long, or details that
/// aren't JSON.
///
/// A validator is made for each command, so it has only the few values that it needs. Sessions keep its refusals, which makes
/// their texts replicated state.
package struct CommandValidator: Sendable {
    private let sharedLimits: SharedLimits
    let format: DataFormat
    /// The name of a board that exists, and so needs no check. Most commands follow another one on the same board.
    private let knownBoard: String?

    package init(format: DataFormat, limits: BoardLimits = BoardLimits()) {
        self.init(format: format, sharedLimits: SharedLimits(limits), knownBoard: nil)
    }

    @inline(__always)
    init(format: DataFormat, sharedLimits: SharedLimits, knownBoard: String?) {
        self.sharedLimits = sharedLimits
        self.format = format
        self.knownBoard = knownBoard
    }

    var limits: BoardLimits { sharedLimits.values }

    /// The command's first mistake; nil if there is none.
    package func validate(_ command: Command) -> JobboardError? {
        do throws(JobboardError) {
            try check(command)
            return nil
        } catch {
            return error
        }
    }

    /// Throws `invalid_argument` or `too_large`.
    func check(_ command: Command) throws(JobboardError) {
        switch command {
        case .openSession(_, let ttl):
            guard limits.sessionTTLMilliseconds.contains(ttl) else {
                throw Self.outside("the session's time to live", limits.sessionTTLMilliseconds)
            }
        case .closeSession, .closeOwningSession, .expireSession, .cancelBulk, .stepBulk, .stepSchedule, .planArchive,
            .stepStoredPurge, .refuse, .moveResults, .holdJobs:
            break
        case .prolongClaims(let milliseconds): try check(delay: milliseconds, "a jump of the clock")
        // Each operation is checked in its turn, so that a bad one refuses only itself.
        case .exchange(let operations):
            guard (1...limits.exchangeOperations).contains(operations.count) else {
                throw Self.outside("the number of operations in an exchange", 1...UInt32(limits.exchangeOperations), unit: "")
            }
        case .openOwningSession(_, let who, let ttl, let principal):
            if principal != 0 { try format.require(.sessionPrincipals, for: "a session's principal") }
            try check(who: who)
            guard limits.owningTTLMilliseconds.contains(ttl) else {
                throw Self.outside("the session's time to live", limits.owningTTLMilliseconds)
            }
        case .register(let entity, _): try check(entity)
        case .post(let board, let jobs):
            try check(board: board)
            guard !jobs.isEmpty else { throw JobboardError(.invalidArgument, "a post needs at least one job") }
            try check(jobs)
        case .claim(let board, _, let who, let lease, _, _):
            try check(board: board)
            try check(who: who)
            try check(lease: lease)
        case .claimNext(let want):
            try check(board: want.board)
            try check(who: want.who)
            try check(lease: want.leaseMilliseconds)
            guard want.count >= 1, want.count <= limits.claimCount else {
                throw Self.outside("the number of jobs to claim", 1...limits.claimCount, unit: "")
            }
            if let name = want.name { try check(name, "a job's name") }
            if !want.names.isEmpty { try checkNames(of: want) }
        case .extend(let credential, let lease, let progress, let checkpoint):
            try check(credential)
            try check(lease: lease)
            if let progress { try check(json: progress, "the progress", atMost: limits.progressBytes) }
            if let checkpoint { try check(json: checkpoint, "the checkpoint", atMost: limits.checkpointBytes) }
        case .abandon(let credential, let delay, let failure):
            try check(credential)
            try check(delay: delay, "the delay")
            try check(text: failure ?? "", "the text of a failure")
        case .abandonUnstarted(let credential, let delay):
            try check(credential)
            try check(delay: delay, "the delay")
        case .consume(let credential, let result, let followUps):
            try check(credential)
            if let result { try check(json: result, "the result") }
            try check(followUps)
        case .trash(let credential, let reason):
            try check(credential)
            try check(text: reason ?? "", "the reason")
        case .restore(let board, _), .revive(let board, _), .cancel(let board, _), .purge(let board, _): try check(board: board)
        case .purgeFinished(let board, let finished):
            try check(board: board)
            try check(finished)
        case .set(let board, _, let changes):
            try check(board: board)
            try check(changes)
        case .release(let board, _, let reason, _):
            try check(board: board)
            guard !reason.isEmpty else { throw JobboardError(.invalidArgument, "a claim is taken away for a reason; give one") }
            try check(text: reason, "the reason")
        case .pause(let want): try check(want)
        case .resume(let board, let name, let flow):
            try check(board: board)
            if let name { try check(name, "a job's name") }
            try check(flow)
        case .configure(let board, let settings, let resets):
            try check(board: board)
            guard resets || settings != BoardSettings() else {
                throw JobboardError(.invalidArgument, "nothing to set was given")
            }
            try check(settings)
        case .startBulk(let want): try check(want)
        case .workflow(let command): try check(command)
        case .flow(let board, let flow):
            try format.requireTenants(for: command)
            try check(board: board)
            try check(flow)
        }
    }

    private func checkNames(of want: ClaimNext) throws(JobboardError) {
        guard want.names.count <= limits.claimNames, want.namesBytes <= limits.claimNamesBytes else {
            throw JobboardError(
                .invalidArgument, "a claim can have \(limits.claimNames) names, with \(limits.claimNamesBytes) bytes in all")
        }
        for name in want.names { try check(name, "a job's name") }
        guard want.name == nil, Set(want.names).count == want.names.count else {
            throw JobboardError(.invalidArgument, "a claim has either one name, or a list of different names")
        }
    }

    func check(_ want: PauseRequest) throws(JobboardError) {
        try check(board: want.board)
        try check(want.flow)
        if let name = want.name { try check(name, "a job's name") }
        try checkPause(reason: want.reason, until: want.until, milliseconds: want.milliseconds)
    }

    func checkPause(reason: String?, until: JobTimestamp?, milliseconds: UInt64?) throws(JobboardError) {
        guard (reason?.utf8.count ?? 0) <= limits.reasonBytes else {
            throw JobboardError(.tooLarge, "the reason of a pause has at most \(limits.reasonBytes) bytes")
        }
        try check(until, "until")
        try check(delay: milliseconds, "the length of a pause")
        if milliseconds == 0 { throw JobboardError(.invalidArgument, "a pause can't last 0 ms") }
        guard until == nil || milliseconds == nil else {
            throw JobboardError(.invalidArgument, "a pause has an end or a length, not both")
        }
    }

    private func check(_ flow: BoardFlow) throws(JobboardError) {
        guard !flow.isEmpty, flow.isSubset(of: .all) else {
            throw JobboardError(.invalidArgument, "a pause stops posts, claims or both")
        }
    }

    private func check(_ settings: BoardSettings) throws(JobboardError) {
        guard (settings.completeJobs ?? 0) <= limits.ownCompletedJobs, (settings.completeBytes ?? 0) <= limits.ownCompletedBytes
        else {
            throw JobboardError(
                .invalidArgument,
                "a board remembers at most \(limits.ownCompletedJobs) complete jobs and \(limits.ownCompletedBytes) bytes of them"
            )
        }
        try check(delay: settings.completeMilliseconds, "the time for which complete jobs are kept")
        try check(delay: settings.trashedMilliseconds, "the time for which trashed jobs are kept")
        try check(delay: settings.firstBackoffMilliseconds, "the first pause after a failure")
        try check(delay: settings.longestBackoffMilliseconds, "the longest pause after a failure")
        try check(maxJobs: settings.maxJobs)
        try check(maxBytes: settings.maxBytes)
        try checkOrder(of: settings)
    }

    /// Throws `invalid_argument` if the first pause after a failure would be longer than the longest.
    func checkOrder(of settings: BoardSettings) throws(JobboardError) {
        guard let first = settings.firstBackoffMilliseconds, let longest = settings.longestBackoffMilliseconds, first > longest
        else { return }
        throw JobboardError(
            .invalidArgument, "the first pause after a failure, \(first) ms, is longer than the longest, \(longest) ms")
    }

    func check(_ want: BulkRequest) throws(JobboardError) {
        try check(board: want.board)
        if let who = want.worker { try check(who: who) }
        if let refusal = want.refusal { throw refusal }
        try format.require(filter: want.filter)
        guard want.filter.terms.count <= limits.filterTerms, want.filter.textBytes <= limits.filterBytes else {
            throw JobboardError(
                .invalidArgument, "a filter has at most \(limits.filterTerms) conditions and \(limits.filterBytes) bytes")
        }
        guard (want.reason?.utf8.count ?? 0) <= limits.reasonBytes else {
            throw JobboardError(.tooLarge, "the reason of a bulk operation has at most \(limits.reasonBytes) bytes")
        }
        if case .set(let changes) = want.action { try check(changes) }
        if want.maxJobs == 0 { throw JobboardError(.invalidArgument, "the limit of a bulk operation must be at least 1") }
        if let rate = want.perSecond, !limits.bulkRate.contains(rate) {
            throw JobboardError(
                .invalidArgument,
                "the rate of a bulk operation is \(limits.bulkRate.lowerBound) to \(limits.bulkRate.upperBound) jobs a second")
        }
    }

    private func check(_ changes: JobChanges) throws(JobboardError) {
        guard changes != JobChanges() else { throw JobboardError(.invalidArgument, "nothing to change was given") }
        try check(changes.notBefore, "not_before")
        if let tags = changes.tags { try check(tags: tags) }
    }

    func check(text: String, _ what: String) throws(JobboardError) {
        guard text.utf8.count <= limits.failureBytes else {
            throw JobboardError(.tooLarge, "\(what) has at most \(limits.failureBytes) bytes")
        }
    }

    func check(_ moment: JobTimestamp?, _ what: String) throws(JobboardError) {
        guard let moment, moment.milliseconds < 0 || moment > BoardLimits.lastMoment else { return }
        throw JobboardError(.invalidArgument, "\(what) must lie between the years 1970 and 9999")
    }

    func check(_ entity: NewEntity) throws(JobboardError) {
        try check(entity.kind, "an entity's kind")
        try check(entity.name, "an entity's name")
        if let board = entity.board { try check(board: board) }
        guard entity.details.count <= limits.entityDetails else {
            throw JobboardError(
                .tooLarge, "an entity's details may have \(limits.entityDetails) bytes, not \(entity.details.count)")
        }
        try check(json: entity.details, "an entity's details")
    }

    func check(_ text: String, _ what: String) throws(JobboardError) {
        guard (1...limits.nameBytes).contains(text.utf8.count) else {
            throw JobboardError(.invalidArgument, "\(what) has 1 to \(limits.nameBytes) bytes, not \(text.utf8.count)")
        }
        guard !text.hasControlCharacter else { throw Self.controlCharacter(in: what) }
    }

    static func controlCharacter(in what: String) -> JobboardError {
        JobboardError(.invalidArgument, "\(what) must not contain control characters")
    }

    func check(who: String) throws(JobboardError) {
        try check(who, "who")
    }

    func check(_ credential: ClaimCredential) throws(JobboardError) {
        try check(board: credential.board)
        try check(who: credential.who)
    }

    @inline(__always)
    func check(board: String) throws(JobboardError) {
        // Equal text is not enough: the Kelvin sign equals the letter K, but is longer.
        if let knownBoard, knownBoard == board, knownBoard.utf8.count == board.utf8.count { return }
        try checkSpelling(of: board)
    }

    private func checkSpelling(of board: String) throws(JobboardError) {
        guard (1...limits.boardNameBytes).contains(board.utf8.count), Self.isPlain(board) else {
            throw JobboardError(
                .invalidArgument,
                "a board's name has 1 to \(limits.boardNameBytes) characters out of A-Z, a-z, 0-9, '.', '_', '-'")
        }
        if let first = board.utf8.first, first < UInt8(ascii: "0") || first == UInt8(ascii: "_"), !format.has(.freeBoardNames) {
            throw JobboardError(.invalidArgument, "a board's name begins with a letter or digit")
        }
    }

    private static func isPlain(_ name: String) -> Bool {
        let (low, high) = boardNameBytes
        var name = name
        return name.withUTF8 { bytes in
            for byte in bytes {
                guard byte < 128, (byte < 64 ? low : high) >> UInt64(byte & 63) & 1 == 1 else { return false }
            }
            return true
        }
    }

    /// The set of A-Z, a-z, 0-9, '.', '_' and '-', with one bit for each ASCII character.
    private static let boardNameBytes: (low: UInt64, high: UInt64) = {
        var bits: (low: UInt64, high: UInt64) = (0, 0)
        for byte in "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-".utf8 {
            if byte < 64 { bits.low |= 1 << UInt64(byte) } else { bits.high |= 1 << UInt64(byte - 64) }
        }
        return bits
    }()

    func check(lease: UInt32?) throws(JobboardError) {
        if let lease, !limits.leaseMilliseconds.contains(lease) { throw Self.outside("a lease", limits.leaseMilliseconds) }
    }

    func check(delay: UInt64?, _ what: String) throws(JobboardError) {
        if let delay, delay > limits.delayMilliseconds {
            throw JobboardError(.invalidArgument, "\(what) is at most \(limits.delayMilliseconds) ms")
        }
    }

    /// `most`: the maximum size; nil for that of details.
    func check(json: [UInt8], _ what: String, atMost most: Int? = nil) throws(JobboardError) {
        let most = most ?? (format.has(.workflows) ? limits.jsonBytes : limits.oldJSONBytes)
        guard json.count <= most else { throw JobboardError(.tooLarge, "\(what) may have \(most) bytes, not \(json.count)") }
        guard json.isEmpty || JSONSyntax.isValid(json) else {
            throw JobboardError(.invalidArgument, "\(what) must be JSON, nested at most \(JSONSyntax.maxDepth) deep")
        }
    }

    private static func outside(_ what: String, _ range: ClosedRange<UInt32>, unit: String = " ms") -> JobboardError {
        JobboardError(.invalidArgument, "\(what) must be \(range.lowerBound) to \(range.upperBound)\(unit)")
    }
}

extension JobFilter {
    /// The length of its texts in bytes.
    fileprivate var textBytes: Int { terms.reduce(0) { $0 + ($1.value?.utf8.count ?? 0) } }
}
