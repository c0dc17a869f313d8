import BoardRules
import Jobboard
import WireFormat

/// The JSON body of a request, or an object in it. Its fields have been checked; an absent one and null are both nil.
struct RequestJSON: Sendable {
    let text: [UInt8]
    let value: JSONValue?

    private func member(_ name: String) -> JSONValue? {
        value?.members?.first { $0.name == name }.flatMap { $0.value.isNull ? nil : $0.value }
    }

    func string(_ name: String) -> String? { member(name)?.string }
    func number(_ name: String) -> UInt64? { member(name)?.unsigned }
    func count(_ name: String) -> Int? { number(name).map(Int.init(clamping:)) }
    func word<Value: NamedCase>(_ name: String) -> Value? { string(name).flatMap { Value(spelled: $0) } }
    func flag(_ name: String) -> Bool? { if case .bool(let flag) = member(name)?.content { flag } else { nil } }
    func has(_ name: String) -> Bool { member(name) != nil }
    func items(_ name: String) -> [JSONValue]? { member(name)?.items }
    func strings(_ name: String) -> [String] { (items(name) ?? []).compactMap(\.string) }
    /// The token of a session.
    var session: SessionToken? { string("session").flatMap { SessionToken($0) } }
    func object(_ name: String) -> RequestJSON? { member(name).map { RequestJSON(text: text, value: $0) } }

    /// The JSON text of a field, byte for byte; null counts as a value here.
    func json(_ name: String) -> [UInt8]? {
        value?.members?.first { $0.name == name }.map { Array(text[$0.value.range]) }
    }

    func jsonUnlessNull(_ name: String) -> [UInt8]? { member(name).map { Array(text[$0.range]) } }

    func milliseconds(_ name: String) -> Duration? {
        number(name).map { .milliseconds(Int64(clamping: $0)) }
    }

    func claimLength() throws(Problem) -> BoardClient.ClaimLength {
        guard let session else { return .lease(milliseconds("lease_ms")) }
        guard number("lease_ms") == nil else { throw .leaseWithSession }
        return .session(JobSession(session))
    }

    /// Changes to a job, as `Schemas.set` has them.
    var jobChanges: JobChanges {
        var changes = JobChanges()
        changes.priority = string("priority").flatMap { JobPriority(spelled: $0) }
        changes.notBefore = string("not_before").flatMap { RFC3339.parse($0) }
        changes.tags = has("tags") ? strings("tags") : nil
        changes.maxFailures = number("max_failures").map { Int(clamping: $0) }
        return changes
    }
}

extension RequestJSON {
    /// What clients may fill with JSON of their own.
    private static let opaque: Set<String> = ["details", "result", "progress", "value", "counts"]

    /// Builds the tree of a text. Its fields are not checked yet.
    init(_ text: [UInt8], deepest: Int? = nil, limits: GatewayLimits) throws(Problem) {
        do throws(WireError) {
            let value = try JSONReader.read(
                text, deepest: deepest ?? limits.jsonDepth, most: limits.jsonValues, opaque: Self.opaque)
            self.init(text: text, value: value)
        } catch {
            throw .notJSON(error.message)
        }
    }

    func checked(by schema: Schema) throws(Problem) -> RequestJSON {
        if let value { try schema.check(value, at: "") }
        return self
    }
}
