import BoardRules
import Jobboard
import Primitives
import WireFormat

/// A request to `/v1/finish`. Unlike `/v1/exchange`, it is refused whole if any part is malformed, and it takes as many exchanges
/// as its jobs need.
struct FinishRequest: Sendable {
    let who: String
    let endings: [ClaimEnding]
    let claim: MultiBoardClaim?

    private static let envelope = Envelope(Schemas.finishKeys, around: "jobs", count: Schemas.endings)

    init(_ text: [UInt8], _ defaults: OperationReader) throws {
        let (body, endings) = try (try? Self.readDirectly(text, defaults)) ?? Self.read(text, defaults)
        var reader = defaults
        reader.who = body.string("who") ?? ""
        who = reader.who
        self.endings = endings
        claim = try body.object("claim").map { try MultiBoardClaim(reader.fields(of: .claimNext, in: $0)) }
    }

    static func readDirectly(_ text: [UInt8], _ defaults: OperationReader) throws -> (RequestJSON, [ClaimEnding]) {
        let (body, items) = try envelope.open(text, limits: defaults.limits)
        var reader = defaults
        reader.who = body.string("who") ?? ""
        var newJobs = 0
        let endings = try items.map { item in
            let fields = try JSONCursor.read(text, in: item) { try reader.operation(&$0, as: .ending) }
            newJobs += fields.newJobs.count
            // Beyond that, the general reader's limit on values decides.
            guard newJobs <= Schemas.exchangeJobs else { throw JSONCursor.Unusual() }
            return try ClaimEnding(fields)
        }
        return (body, endings)
    }

    static func read(_ text: [UInt8], _ defaults: OperationReader) throws -> (RequestJSON, [ClaimEnding]) {
        let body = try RequestJSON(text, limits: defaults.limits).checked(by: Schemas.finish)
        var reader = defaults
        reader.who = body.string("who") ?? ""
        let endings = try (body.items("jobs") ?? []).enumerated().map { index, value in
            try ClaimEnding(reader.ending(RequestJSON(text: text, value: value), at: index))
        }
        return (body, endings)
    }

    func run(_ client: BoardClient) async -> (outcomes: [ClaimEnding.Outcome], jobs: [Job], problem: Problem?) {
        var random = SplitMix64(seed: JobID.next().low)
        // The claim comes first, so that it does not get a job that this request abandons.
        let claims = claim?.commands(using: &random) ?? []
        var outcomes = await Self.exchange(claims + endings.map(\.command), together: claims.count, client.leading)
        var claimed: ([Job], Problem?) = ([], nil)
        // All at once, so that they share a log entry.
        await withTaskGroup(of: (Int, Outcome).self) { group in
            for (index, ending) in endings.enumerated() where outcomes[claims.count + index] == nil {
                group.addTask { (claims.count + index, await ending.runAlone(client.leading)) }
            }
            let answered = outcomes.prefix(claims.count).compactMap(\.self)
            switch MultiBoardClaim.joined(answered[...]) {
            case .claimed(let jobs) where !jobs.isEmpty: claimed.0 = jobs
            case .refused(let error): claimed.1 = Problem(error)
            default:
                guard answered.count < claims.count else { break }
                do { claimed.0 = try await claim?.run(client, wait: .zero) ?? [] } catch { claimed.1 = Problem(error) }
            }
            for await (index, outcome) in group { outcomes[index] = outcome }
        }
        return (zip(endings, outcomes.dropFirst(claims.count).compactMap(\.self)).map { $0.outcome($1) }, claimed.0, claimed.1)
    }

    /// Sends the commands in as few exchanges as possible. The outcome is nil for those that had no effect and must go alone,
    /// since the cluster was not ready for them.
    /// - Parameter together: this many at the start are only sent in one exchange.
    private static func exchange(_ commands: [Command], together: Int, _ client: JobboardClient) async -> [Outcome?] {
        var outcomes = [Outcome?](repeating: nil, count: commands.count)
        var next = 0
        var size = commands.count
        while next < commands.count {
            let part = next..<min(commands.count, max(next + size, together))
            do throws(JobboardError) {
                let answers = try await client.exchange(Array(commands[part]))
                let done = answers.prefix { $0.refusal?.reason != .exchangeFull }
                for (index, outcome) in zip(part, done) where outcome.refusal?.code != .overloaded { outcomes[index] = outcome }
                // The next exchange is likely to be full as early, and what it has beyond that is sent in vain.
                next = max(next + max(1, done.count), together)
                size = max(16, 2 * done.count)
            } catch {
                switch (error.code, error.outcome) {
                case (.tooLarge, .notApplied), (.invalidArgument, .notApplied):
                    if part.count > max(1, together - next) { size = part.count / 2 } else { next = part.upperBound }
                default:
                    var unsent = error
                    unsent.outcome = .notApplied
                    for index in next..<commands.count { outcomes[index] = .refused(part.contains(index) ? error : unsent) }
                    return outcomes
                }
            }
        }
        return outcomes
    }
}
