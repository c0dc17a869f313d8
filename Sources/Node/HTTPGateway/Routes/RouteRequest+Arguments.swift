import BoardRules
import Jobboard
import WireFormat

/// The arguments of library calls, as a request gives them.
extension RouteRequest {
    /// The worker that makes the request.
    var who: String { body.string("who") ?? "" }

    var fence: UInt64? { body.number("fence") }

    /// The trace context of the request. An invalid one is ignored, as the W3C specification requires.
    var traceparent: String? {
        guard let text = head[.traceparent], text.utf8.count <= 255,
            text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f })
        else { return nil }
        // Version, trace id, parent id and flags. Later versions may add parts.
        let all = text.split(separator: "-", omittingEmptySubsequences: false)
        let parts = all.prefix(4)
        guard parts.map(\.count) == [2, 32, 16, 2], parts.joined().allSatisfy({ $0.isHexDigit && !$0.isUppercase }),
            parts[0] != "ff", parts[0] != "00" || all.count == 4, parts[1...2].allSatisfy({ $0.contains { $0 != "0" } })
        else { return nil }
        return text
    }

    /// How the User-Agent of each of our libraries starts.
    private static let libraries = ["jobboard-python", "jobboard-typescript", "jobboard-go/"]

    func reader(_ services: Services) -> OperationReader {
        OperationReader(
            traceparent: traceparent, limits: services.shared.settings.limits, stepSupport: services.client.leading.stepSupport,
            isFromLibrary: Self.libraries.contains { head[.userAgent]?.utf8.starts(with: $0.utf8) == true })
    }

    /// The request of a single route that ends a claim.
    func ending(_ action: OperationFields.Action, _ services: Services) throws -> ClaimEnding {
        var fields = try reader(services).fields(of: action, in: body)
        fields.want.board = board
        fields.job = job
        return try ClaimEnding(fields)
    }

    /// Whether the client wants only what it lacks (RFC 7240). Of several preferences with the same name, the first counts.
    var prefersMinimal: Bool {
        guard let preferences = head[.prefer] else { return false }
        let plain = preferences.lowercased().filter { !$0.isWhitespace && $0 != "\"" }
        return plain.split(separator: ",").first { $0.hasPrefix("return=") }?.prefix { $0 != ";" } == "return=minimal"
    }

    /// The answer to an extend, a record, a signal, or the end of a claim.
    func response(_ job: Job) -> RouteResponse { prefersMinimal ? .minimal { $0.write(stateOf: job) } : .job(job) }

    /// What a pause is about; nil if the request does not say.
    func flow() throws(Problem) -> BoardFlow? {
        let posts = body.flag("in")
        let claims = body.flag("out")
        guard posts != nil || claims != nil else { return nil }
        var flow: BoardFlow = []
        if posts == true { flow.insert(.posts) }
        if claims == true { flow.insert(.claims) }
        guard !flow.isEmpty else { throw .invalid("set \"in\" or \"out\" to true, or omit both", key: "in") }
        return flow
    }

    var settings: BoardSettings {
        var settings = BoardSettings()
        settings.completeJobs = body.number("keep_complete").map { UInt32(clamping: $0) }
        settings.completeBytes = body.number("keep_complete_bytes")
        settings.completeMilliseconds = body.number("keep_complete_ms")
        settings.trashedMilliseconds = body.number("keep_trashed_ms")
        settings.firstBackoffMilliseconds = body.number("first_backoff_ms")
        settings.longestBackoffMilliseconds = body.number("longest_backoff_ms")
        settings.maxJobs = body.count("max_jobs")
        settings.maxBytes = body.count("max_bytes")
        settings.retryOrder = body.word("retry_order")
        return settings
    }

    /// The number of the operation in the path. Its schema admits nothing else.
    var operation: UInt64 { UInt64(path("operation")) ?? 0 }

    func bulkRequest() throws(Problem) -> BulkRequest {
        let filter: JobFilter
        do throws(JobboardError) {
            filter = try JobFilter(body.string("filter") ?? "")
        } catch {
            throw .invalid(error.message, key: "filter")
        }
        var want = BulkRequest(board: board, filter: filter, action: try bulkAction())
        if let refusal = want.refusal { throw .invalid(refusal.message, key: "filter") }
        want.includesDependants = body.flag("with_dependants") ?? false
        if let refusal = want.refusal { throw .invalid(refusal.message, key: "with_dependants") }
        want.maxJobs = body.number("limit")
        want.perSecond = body.number("rate").map { UInt32(clamping: $0) }
        want.worker = body.string("who")
        want.reason = body.string("reason")
        return want
    }

    private func bulkAction() throws(Problem) -> BulkAction {
        let changes = body.object("changes")
        let word = Spelling.word(body.string("action") ?? "")
        guard (word == "set") == (changes != nil) else {
            throw .invalid("\"changes\" is required for the action set, and not allowed for others", key: "changes")
        }
        if let changes {
            guard changes.jobChanges != JobChanges() else {
                throw .invalid("\"changes\" must contain at least one change", key: "changes")
            }
            return .set(changes.jobChanges)
        }
        guard let action = BulkAction(name: word) else { throw .invalid("unknown action", key: "action") }
        return action
    }

    /// The parameter `filter`, with conditions that were given as parameters of their own.
    func filter(adding parameters: [JobFilter.Term?] = []) throws(Problem) -> JobFilter {
        do throws(JobboardError) {
            var filter = try JobFilter(text("filter") ?? "")
            for case .some(let term) in parameters { try filter.add(term) }
            return filter
        } catch {
            throw .invalid(error.message, key: "filter")
        }
    }

    /// The token in the path. Its schema admits nothing else.
    var token: SessionToken { SessionToken(path("token")) ?? SessionToken(high: 0, low: 0) }

    var pageLimit: UInt32 { UInt32(min(number("limit") ?? 100, 1000)) }
}
