import BoardRules
import CommandSupport
import Foundation
import WireFormat

/// Any JSON value, as a user's `Codable` type would reach the library.
enum DriverValue: Codable, Sendable, Equatable {
    case null
    case bool(Bool)
    case integer(Int128)
    case real(Double)
    case text(String)
    case list([DriverValue])
    case object([String: DriverValue])

    /// Empty text is null.
    init(json: [UInt8]?) throws {
        if let json, !json.isEmpty { self = try JSONDecoder().decode(Self.self, from: Data(json)) } else { self = .null }
    }

    /// With the keys that HTTP has for it.
    init(written value: some JSONWritable) throws {
        var writer = JSONWriter()
        writer.write(value)
        try self.init(json: writer.bytes)
    }

    init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if value.decodeNil() {
            self = .null
        } else if let flag = try? value.decode(Bool.self) {
            self = .bool(flag)
        } else if let number = try? value.decode(Int64.self) {
            self = .integer(Int128(number))
        } else if let number = try? value.decode(UInt64.self) {
            self = .integer(Int128(number))
        } else if let number = try? value.decode(Double.self) {
            self = .real(number)
        } else if let text = try? value.decode(String.self) {
            self = .text(text)
        } else if let items = try? value.decode([DriverValue].self) {
            self = .list(items)
        } else {
            self = .object(try value.decode([String: DriverValue].self))
        }
    }

    func encode(to encoder: any Encoder) throws {
        var value = encoder.singleValueContainer()
        switch self {
        case .null: try value.encodeNil()
        case .bool(let flag): try value.encode(flag)
        case .integer(let number): try value.encode(number)
        case .real(let number): try value.encode(number)
        case .text(let text): try value.encode(text)
        case .list(let items): try value.encode(items)
        case .object(let members): try value.encode(members)
        }
    }

    subscript(key: String) -> DriverValue { if case .object(let members) = self { members[key] ?? .null } else { .null } }

    var string: String? { if case .text(let text) = self { text } else { nil } }
    var int: Int? { if case .integer(let number) = self { Int(clamping: number) } else { nil } }
    var milliseconds: Duration? { int.map { .milliseconds($0) } }
    var items: [DriverValue] { if case .list(let items) = self { items } else { [] } }
    var isTrue: Bool { self == .bool(true) }

    func json() throws -> [UInt8] { Array(try JSONEncoder().encode(self)) }

    func newJob() throws -> NewJob { try NewJobJSON.read(try json()) }

    /// Writes one line to standard output. The lock keeps long lines of different tasks apart.
    static func print(_ members: [String: DriverValue]) throws {
        let line = try DriverValue.object(members).json() + [UInt8(ascii: "\n")]
        try output.withLock { try Console.write(line) }
    }

    private static let output = NSLock()
}
