import BoardRules
import WireFormat

/// The hashes of a child's task and of each argument. Unlike its digest, they tell other work from an added or removed argument.
struct ChildFingerprint: Sendable {
    /// The most arguments that one call records, over all its children.
    private static let mostArguments = 16_000

    let task: UInt32
    /// In the order of the names' bytes.
    let arguments: [(name: UInt32, value: UInt32)]

    /// Nil if the details are neither an object nor null.
    init?(_ job: NewJob) {
        let details: JSONValue? = try? JSONReader.read(job.details)
        guard let members = details?.isNull ?? true ? [] : details?.members else { return nil }
        task = Self.hash(Array(job.name.utf8))
        arguments = ChildDigest.sorted(members).map { (Self.hash(Array($0.name.utf8)), Self.hash(ChildDigest.json($0.value))) }
    }

    /// Nil for the empty text, which stands for a child that only its digest matches.
    init?(text: String) {
        let digits = Array(text.utf8)
        let hashes: [UInt32] = stride(from: 8, through: digits.count, by: 8).compactMap {
            UInt32(String(decoding: digits[($0 - 8)..<$0], as: UTF8.self), radix: 16)
        }
        guard hashes.count % 2 == 1 else { return nil }
        task = hashes[0]
        arguments = stride(from: 1, to: hashes.count, by: 2).map { (hashes[$0], hashes[$0 + 1]) }
    }

    /// What a call of this many children records for one of them.
    static func text(of job: NewJob, among count: Int) -> String {
        guard let own = ChildFingerprint(job), count * own.arguments.count <= mostArguments else { return "" }
        return ([own.task] + own.arguments.flatMap { [$0.name, $0.value] }).map(\.hexDigits).joined()
    }

    var names: [UInt32] { arguments.map(\.name) }

    func values(of names: Set<UInt32>) -> [UInt32] { arguments.filter { names.contains($0.name) }.map(\.value) }

    /// Whether the task, and each argument that both have, are the same.
    func fits(_ other: ChildFingerprint) -> Bool {
        let common = Set(names).intersection(other.names)
        return task == other.task && values(of: common) == other.values(of: common)
    }

    private static func hash(_ bytes: [UInt8]) -> UInt32 { UInt32(ChildDigest.sha256Prefix(of: bytes) >> 32) }
}

extension FixedWidthInteger {
    /// With its leading zeros.
    var hexDigits: String {
        let digits = String(self, radix: 16)
        return String(repeating: "0", count: bitWidth / 4 - digits.count) + digits
    }
}
