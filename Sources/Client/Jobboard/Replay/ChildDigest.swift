package import BoardRules
import WireFormat

/// What a later run recognises a child by. All libraries compute the same: the first 8 bytes of the SHA-256 of the job's name, a
/// line feed, and its details as canonical JSON.
enum ChildDigest {
    static func of(_ job: NewJob) -> UInt64 {
        max(1, sha256Prefix(of: Array(job.name.utf8) + [0x0a] + json(try? JSONReader.read(job.details))))
    }

    /// The canonical JSON.
    static func json(_ value: JSONValue?) -> [UInt8] {
        var writer = JSONWriter()
        if let value { write(value, to: &writer) } else { writer.null() }
        return writer.bytes
    }

    static func sorted(_ members: [JSONValue.Member]) -> [JSONValue.Member] {
        members.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
    }

    private static func write(_ value: JSONValue, to writer: inout JSONWriter) {
        switch value.content {
        case .null: writer.null()
        case .bool(let flag): writer.bool(flag)
        case .string(let text): writer.string(text)
        case .number(let text): writer.raw(Array(canonical(number: text).utf8))
        case .array(let items):
            writer.beginArray()
            for item in items { write(item, to: &writer) }
            writer.endArray()
        case .object(let members):
            writer.beginObject()
            for member in sorted(members) {
                writer.key(member.name)
                write(member.value, to: &writer)
            }
            writer.endObject()
        }
    }

    private static func canonical(number text: String) -> String {
        guard text == "-0" || text.contains(where: { ".eE".contains($0) }), let number = Double(text), number.isFinite else {
            return text
        }
        return Int64(exactly: number).map { "\($0)" } ?? "\(number)"
    }

    // MARK: SHA-256 (FIPS 180-4), so that programs needn't build a library of cryptography for it

    private static let initial: [UInt32] = [
        0x6a09_e667, 0xbb67_ae85, 0x3c6e_f372, 0xa54f_f53a, 0x510e_527f, 0x9b05_688c, 0x1f83_d9ab, 0x5be0_cd19,
    ]
    private static let constants: [UInt32] = [
        0x428a_2f98, 0x7137_4491, 0xb5c0_fbcf, 0xe9b5_dba5, 0x3956_c25b, 0x59f1_11f1, 0x923f_82a4, 0xab1c_5ed5,
        0xd807_aa98, 0x1283_5b01, 0x2431_85be, 0x550c_7dc3, 0x72be_5d74, 0x80de_b1fe, 0x9bdc_06a7, 0xc19b_f174,
        0xe49b_69c1, 0xefbe_4786, 0x0fc1_9dc6, 0x240c_a1cc, 0x2de9_2c6f, 0x4a74_84aa, 0x5cb0_a9dc, 0x76f9_88da,
        0x983e_5152, 0xa831_c66d, 0xb003_27c8, 0xbf59_7fc7, 0xc6e0_0bf3, 0xd5a7_9147, 0x06ca_6351, 0x1429_2967,
        0x27b7_0a85, 0x2e1b_2138, 0x4d2c_6dfc, 0x5338_0d13, 0x650a_7354, 0x766a_0abb, 0x81c2_c92e, 0x9272_2c85,
        0xa2bf_e8a1, 0xa81a_664b, 0xc24b_8b70, 0xc76c_51a3, 0xd192_e819, 0xd699_0624, 0xf40e_3585, 0x106a_a070,
        0x19a4_c116, 0x1e37_6c08, 0x2748_774c, 0x34b0_bcb5, 0x391c_0cb3, 0x4ed8_aa4a, 0x5b9c_ca4f, 0x682e_6ff3,
        0x748f_82ee, 0x78a5_636f, 0x84c8_7814, 0x8cc7_0208, 0x90be_fffa, 0xa450_6ceb, 0xbef9_a3f7, 0xc671_78f2,
    ]

    static func sha256Prefix(of message: [UInt8]) -> UInt64 {
        let length: [UInt8] = withUnsafeBytes(of: UInt64(8 * message.count).bigEndian) { Array($0) }
        let padded: [UInt8] = message + [0x80] + [UInt8](repeating: 0, count: (119 - message.count % 64) % 64) + length
        var hash = initial
        var words = [UInt32](repeating: 0, count: 64)
        for start in stride(from: 0, to: padded.count, by: 64) {
            for index in 0..<16 { words[index] = padded[(start + 4 * index)...].prefix(4).reduce(0) { $0 << 8 | UInt32($1) } }
            compress(&words, into: &hash)
        }
        return UInt64(hash[0]) << 32 | UInt64(hash[1])
    }

    /// - Parameter words: the block in its first 16.
    private static func compress(_ words: inout [UInt32], into hash: inout [UInt32]) {
        func rotated(_ word: UInt32, _ first: UInt32, _ second: UInt32) -> UInt32 {
            let one: UInt32 = word >> first | word << (32 - first)
            return one ^ (word >> second | word << (32 - second))
        }
        func rotated(_ word: UInt32, _ first: UInt32, _ second: UInt32, _ third: UInt32) -> UInt32 {
            rotated(word, first, second) ^ (word >> third | word << (32 - third))
        }
        for index in 16..<64 {
            let early: UInt32 = rotated(words[index - 15], 7, 18) ^ (words[index - 15] >> 3)
            let late: UInt32 = rotated(words[index - 2], 17, 19) ^ (words[index - 2] >> 10)
            words[index] = words[index - 16] &+ early &+ words[index - 7] &+ late
        }
        var a = hash[0]
        var b = hash[1]
        var c = hash[2]
        var d = hash[3]
        var e = hash[4]
        var f = hash[5]
        var g = hash[6]
        var h = hash[7]
        for index in 0..<64 {
            let choice: UInt32 = (e & f) ^ (~e & g)
            let majority: UInt32 = (a & b) ^ (a & c) ^ (b & c)
            let sum: UInt32 = h &+ rotated(e, 6, 11, 25) &+ choice &+ constants[index] &+ words[index]
            let next: UInt32 = sum &+ rotated(a, 2, 13, 22) &+ majority
            h = g
            g = f
            f = e
            e = d &+ sum
            d = c
            c = b
            b = a
            a = next
        }
        for (index, word) in [a, b, c, d, e, f, g, h].enumerated() { hash[index] &+= word }
    }
}

extension NewStep {
    /// The call of a child, with its digest.
    package init(_ name: String, calling child: NewJob, isDetached: Bool) {
        self.init(name, .child(child, isDetached: isDetached))
        digest = ChildDigest.of(child)
    }
}
