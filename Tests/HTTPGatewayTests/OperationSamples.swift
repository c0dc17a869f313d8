import Primitives

/// Generates operations as JSON text: usual ones, and ones with rare spellings and mistakes.
struct OperationSamples {
    var random: SplitMix64
    /// One choice in this many is odd; 0 for none.
    var oddEvery: UInt64

    private static let id = #""0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21""#
    private static let json = [
        "null", "7", "-1.5e3", #""a\"}\\""#, #"{"a": [1, {"b": "]"}],"é":"\ud83d\ude00"}"#, "[\n]", "true", #""\\ud""#,
    ]
    private static let values: [String: [String]] = [
        "uuid": [id, #""ffffffff-0000-abcd-ef09-123456789abc""#], "fence": ["0", "3", "9007199254740991"],
        "board": [#""b""#, #""A-long_name.of-a-board""#], "who": [#""w""#, #""Zoë \"Z\"""#], "name": [#""n""#, #""\u00e9""#],
        "result": json, "progress": json, "checkpoint": json, "details": json, "lease_ms": ["100", "604800000", "null"],
        "delay_ms": ["0", "5"], "failure": [#""""#, #""two\nlines""#, "null"], "reason": [#""why""#],
        "unstarted": ["true", "false"], "return": [#""job""#, "null"], "count": ["1", "1024"],
        "session": [#""0123456789abcdef0123456789abcdef""#], "priorities": ["[]", #"["HIGH", "VERY_LOW"]"#],
        "in_order": ["false", "true"],
        "boards": [#"[{"board":"a"}]"#, #"[{"weight":1000,"board":"a"},{"board":"b"}]"#], "priority": [#""LOW""#, "null"],
        "key": [#""k""#], "tags": ["[]", #"["a","b:c"]"#], "max_failures": ["1", "4294967295"], "expires_after_ms": ["9"],
        "group": [#""g""#], "traceparent": [#""own""#], "after": ["[\(id)]"], "not_before": [#""2030-01-01T00:00:00Z""#],
        "key_until": [#""claimed""#], "book": [#"{"uuid":\#(id),"name":""}"#], "on_trash": [#"{"name":"h","details":1}"#],
        "value": json, "child_board": [#""c""#, "null"], "suspend": [#"{"all":["a"]}"#, #"{"any": ["a", "é"]}"#, "null"],
        "timeout_ms": ["0", "9"], "until": [#""2030-01-01T00:00:00Z""#], "signal": [#""s""#, "null"],
        "detach": ["true", "false"], "max_failures_is_default": ["true", "false", "null"],
    ]
    private static let odd = [
        "null", "0", "00", "01", "-1", "1.0", "1e2", "99", "1025", "4294967296", "9007199254740992", "18446744073709551617",
        "true", "nul", "NaN", "[]", "{}", "[null]", "[[]]", #""""#, #""a b""#, #""\u0000""#, "\"\u{7f}\"", "\"\u{85}\"", "\"\t\"",
        #""\ud800""#, #"["\uDC00"]"#, #""\x""#, #""high""#, #""JOB""#, #""Consume""#, #""claim-next""#, #""claim_next""#,
        id.uppercased(), id.replacing("-", with: ""), id.replacing("f", with: "g"), id.replacing("-", with: "0"),
        "\"\(String(repeating: "x", count: 256))\"", "\"\(String(repeating: "x", count: 1023))\"", #"[{"weight":1}]"#,
        String(repeating: "[", count: 129) + String(repeating: "]", count: 129),
    ]
    private static let keys: [(action: String, required: [String], optional: [String])] = [
        ("consume", ["uuid"], ["result", "post"]), ("abandon", ["uuid"], ["delay_ms", "failure", "unstarted"]),
        ("trash", ["uuid"], ["reason"]), ("extend", ["uuid"], ["fence", "lease_ms", "progress", "checkpoint", "return"]),
        ("post", ["job"], ["board", "who"]), ("post", ["jobs"], []), ("claim", ["uuid"], ["lease_ms", "session", "who"]),
        ("claim_next", [], ["board", "count", "name", "priorities", "session"]), ("claim_next", ["boards"], ["lease_ms"]),
        ("record", ["uuid"], ["fence", "steps", "child_board", "suspend"]), ("record", ["uuid", "steps"], ["return"]),
        ("signal", ["uuid", "name"], ["value", "return"]), ("signal", ["key", "name"], ["value", "board"]),
    ]
    private static let stepKeys: [(kind: String?, required: [String], optional: [String])] = [
        (nil, [], ["value"]), ("error", [], ["value"]), ("unstored", [], []), ("sleep", ["delay_ms"], []),
        ("sleep", ["until"], []),
        ("signal", [], ["signal", "timeout_ms"]), ("signal", ["until"], []), ("child", ["job"], ["detach"]),
    ]
    private static let jobKeys = [
        "uuid", "details", "priority", "key", "tags", "max_failures", "expires_after_ms", "group", "traceparent", "after",
        "not_before", "key_until", "book", "lease_ms", "delay_ms", "on_trash", "max_failures_is_default",
    ]
    private static let allKeys = values.keys.sorted() + ["job", "action", "state", "", #"na\u006de"#, "a_key_of_17_bytes"]

    mutating func operation() -> String {
        let (action, required, optional) = pick(Self.keys)
        let ofEndings = Self.keys.prefix(3).contains { $0.action == action } ? ["fence", "return", "board"] : []
        return object(required + (optional + ofEndings).filter { _ in random.below(2) == 0 }, action: action)
    }

    /// An item of `/v1/finish`.
    mutating func ending() -> String {
        let (action, _, optional) = pick(Array(Self.keys.prefix(3)))
        return object(["board", "uuid", "fence"] + optional.filter { _ in random.below(2) == 0 }, action: action)
    }

    mutating func job() -> String { object(["name"] + Self.jobKeys.filter { _ in random.below(6) == 0 }) }

    mutating func list(_ item: (inout Self) -> String) -> String {
        "[" + (0...random.below(3)).map { _ in item(&self) }.joined(separator: ",") + "]"
    }

    /// Changes, inserts, removes or repeats a few bytes.
    mutating func mutated(_ text: String) -> [UInt8] {
        var bytes = Array(text.utf8)
        for _ in 0...random.below(2) where !bytes.isEmpty {
            let offset = Int(random.below(UInt64(bytes.count)))
            let byte = pick(Array(#"{}[]",:\ 01-.enu"#.utf8) + [0, 0x0b, 0x7f, 0xc3, 0xff])
            switch random.below(9) {
            case 0...2: bytes[offset] = byte
            case 3...4: bytes.insert(byte, at: offset)
            case 5...6: bytes.remove(at: offset)
            case 7: bytes.insert(contentsOf: bytes[offset...].prefix(Int(random.below(20))), at: offset)
            default: bytes.removeLast(bytes.count - offset)
            }
        }
        return bytes
    }

    private mutating func step() -> String {
        let (kind, required, optional) = pick(Self.stepKeys)
        return object(["name"] + required + optional.filter { _ in random.below(2) == 0 }, action: kind, as: "kind")
    }

    private mutating func object(_ keys: [String], action: String? = nil, as actionKey: String = "action") -> String {
        var members: [(String, String)] = []
        if let action, !isOdd() { members.append((actionKey, isOdd() ? pick(Self.odd) : "\"\(action)\"")) }
        for key in keys + (isOdd() ? [pick(Self.allKeys)] : []) {
            if !isOdd() { members.append((key, value(of: key))) }
        }
        members.shuffle(using: &random)
        let space = pick(["", "", " ", "\r\n\t"])
        return "{" + members.map { "\(space)\"\($0)\"\(space):\(space)\($1)\(space)" }.joined(separator: ",") + "}"
    }

    private mutating func value(of key: String) -> String {
        if isOdd() { return pick(Self.odd) }
        switch key {
        case "job": return job()
        case "jobs", "post": return list { $0.job() }
        case "steps": return list { $0.step() }
        default: return pick(Self.values[key] ?? Self.odd)
        }
    }

    private mutating func isOdd() -> Bool { oddEvery > 0 && random.below(oddEvery) == 0 }

    private mutating func pick<Item>(_ items: [Item]) -> Item { items[Int(random.below(UInt64(items.count)))] }
}
