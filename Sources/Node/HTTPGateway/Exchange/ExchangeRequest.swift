import BoardRules
import Jobboard
import Primitives
import WireFormat

/// A request to `/v1/exchange`: its commands, and how their outcomes become those of its operations.
///
/// Every copy of a request must give the same commands, whichever node reads it, since the cluster keeps their outcomes in order.
struct ExchangeRequest {
    private enum Operation {
        case command(returnsJob: Bool)
        /// A claim from several boards has a command for each.
        case claims(Int)
        /// It has no command.
        indirect case malformed(Problem)
    }

    private(set) var commands: [Command] = []
    let number: CallerNumber?
    private var operations: [Operation] = []

    private static let envelope = Envelope(Schemas.exchangeKeys, around: "operations", count: Schemas.operations)

    /// `key`: the request's idempotency key.
    init(_ text: [UInt8], key: String?, _ defaults: OperationReader) throws {
        let (rest, items) = try (try? Self.envelope.open(text, limits: defaults.limits)) ?? Self.open(text, defaults.limits)
        var reader = defaults
        reader.who = rest.string("who") ?? ""
        reader.board = rest.string("board") ?? ""
        let sequence = rest.object("sequence")
        guard sequence == nil || key == nil else {
            throw Problem.invalid("sequence and Idempotency-Key are mutually exclusive", key: "sequence")
        }
        number = try sequence.map(Self.number)
        var random = SplitMix64(seed: Self.seed(sequence, key))
        var newJobs = 0
        var steps = 0
        var names = 0
        commands.reserveCapacity(items.count)
        operations.reserveCapacity(items.count)
        for item in items {
            do {
                let fields =
                    try (try? JSONCursor.read(text, in: item) { try reader.operation(&$0, as: .operation) })
                    ?? reader.operation(RequestJSON(Array(text[item]), limits: reader.limits))
                try add(fields, using: &random)
                newJobs += fields.createdJobs.count
                let recording = fields.recording
                steps +=
                    recording.steps.count + (recording.wait?.names.count ?? 0) + recording.unhandled.count
                    + recording.unread.count
                names += fields.want.names.count * max(1, fields.boards.count)
            } catch {
                try Self.checkSyntax(of: item, in: text, reader.limits)
                operations.append(.malformed(Problem(error)))
            }
            try Self.check(newJobs, "new jobs", limit: Schemas.exchangeJobs)
            try Self.check(steps, "steps to record or wait for", limit: Schemas.exchangeSteps)
            try Self.check(names, "names to claim, counting each board", limit: Schemas.exchangeNames)
            try Self.check(commands.count, "operations, counting each board of a claim", limit: Schemas.limits.exchangeOperations)
        }
    }

    private mutating func add(_ fields: OperationFields, using random: inout SplitMix64) throws {
        if fields.boards.isEmpty {
            let command = try fields.command()
            // The library would refuse the whole exchange for it. The schemas leave only options that can be too large.
            if fields.createdJobs.contains(where: { $0.options != nil }), let refusal = command.refusal { throw refusal }
            commands.append(command)
            operations.append(.command(returnsJob: fields.returnsJob))
        } else {
            commands += try MultiBoardClaim(fields).commands(using: &random)
            operations.append(.claims(fields.boards.count))
        }
    }

    /// The response's body. `outcomes`: one for each command.
    func answer(_ outcomes: [Outcome], cache: SentSteps.Cache? = nil) -> [UInt8] {
        var writer = OutcomeWriter(for: outcomes, cache: cache)
        var next = 0
        writer.list(#"{"outcomes":["#, count: operations.count) { writer, index in
            switch operations[index] {
            case .malformed(let problem): writer.write(problem)
            case .command(let returnsJob):
                writer.write(outcomes[next], of: commands[next], returnsJob: returnsJob)
                next += 1
            case .claims(let count):
                writer.write(MultiBoardClaim.joined(outcomes[next..<next + count]), of: commands[next], returnsJob: false)
                next += count
            }
        }
        return writer.bytes
    }

    private static func open(_ text: [UInt8], _ limits: GatewayLimits) throws(Problem) -> (RequestJSON, [Range<Int>]) {
        let body = try RequestJSON(text, limits: limits).checked(by: Schemas.exchange(of: .json(bytes: .max)))
        return (body, (body.items("operations") ?? []).map(\.range))
    }

    /// A body that is no JSON is refused whole. An operation that only nests too deep is like any other bad one.
    private static func checkSyntax(of item: Range<Int>, in text: [UInt8], _ limits: GatewayLimits) throws(Problem) {
        guard let fault = JSONSyntax.fault(in: Array(text[item]), deepest: limits.jsonDepth) else { return }
        let depth = try? JSONCursor.read(text, in: item) { cursor in
            _ = try cursor.skip()
            return cursor.deepest
        }
        guard (depth ?? 0) <= limits.jsonDepth else { return }
        throw .notJSON("\(fault.what) at byte \(item.lowerBound + fault.offset)")
    }

    private static func check(_ count: Int, _ what: StaticString, limit: Int) throws(Problem) {
        guard count <= limit else { throw .tooLarge("an exchange can have at most \(limit) \(what)", limit: limit) }
    }

    private static func number(_ sequence: RequestJSON) throws -> CallerNumber {
        let number = sequence.number("number") ?? 1
        let acknowledged = sequence.number("acknowledged") ?? 0
        guard let session = sequence.session, acknowledged < number else {
            throw Problem.invalid("\"sequence.acknowledged\" must be less than its number", key: "sequence.acknowledged")
        }
        return CallerNumber(
            session: session, number: number, acknowledgedBelow: acknowledged + 1, isRepeated: sequence.flag("retry") ?? false)
    }

    /// Decides the order of boards in claims: the same for all copies of a request.
    private static func seed(_ sequence: RequestJSON?, _ key: String?) -> UInt64 {
        if let key { return ContentDigest(of: Array(key.utf8)).low }
        guard let sequence else { return JobID.next().low }
        var mixer = Mixer()
        mixer.combine(sequence.session?.low ?? 0)
        mixer.combine(sequence.number("number") ?? 0)
        return mixer.value
    }
}
