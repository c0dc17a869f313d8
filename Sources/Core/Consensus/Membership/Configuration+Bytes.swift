/// The encoding in entries, snapshots and messages; see `Docs/Formats/Block.md`.
///
/// It ends with its own length and is never compressed, so consensus can read it from the end of a block without the block's
/// codec.
extension Configuration {
    package var bytes: [UInt8] {
        var bytes: [UInt8] = []
        func put(_ value: UInt64, _ count: Int) {
            for offset in 0..<count { bytes.append(UInt8(truncatingIfNeeded: value >> (8 * offset))) }
        }
        put(UInt64(format.rawValue), 2)
        put(index, 8)
        for list in [voters, oldVoters, wanted, leaving, removed, learners.map(\.id)] {
            put(UInt64(list.count), 2)
            for node in list { put(node.rawValue, 8) }
        }
        for learner in learners { put(UInt64(learner.nonce), 4) }
        if format >= .three { for number in [began, mark] { put(number, 8) } }
        put(UInt64(bytes.count + 2), 2)
        return bytes
    }

    /// Accepts any bytes. Nil unless they are exactly one valid configuration.
    package init?(bytes: ArraySlice<UInt8>) {
        var rest = bytes
        func take(_ count: Int) -> UInt64 {
            defer { rest = rest.dropFirst(count) }
            return rest.prefix(count).reversed().reduce(0) { $0 << 8 | UInt64($1) }
        }
        func list() -> [NodeID] { (0..<min(Int(take(2)), Self.maxRemoved)).map { _ in NodeID(take(8)) } }
        guard let format = DataFormat(rawValue: UInt16(take(2))) else { return nil }
        self.format = format
        index = take(8)
        voters = list()
        oldVoters = list()
        wanted = list()
        leaving = list()
        removed = list()
        learners = list().map { Learner(id: $0, nonce: UInt32(take(4))) }
        if format >= .three {
            began = take(8)
            mark = take(8)
        }
        guard isValid, self.bytes.elementsEqual(bytes) else { return nil }
    }
}

extension Entry {
    /// Nil for other kinds, and for a configuration that this version can't read.
    package var configuration: Configuration? {
        guard kind == .configuration else { return nil }
        let length = block.suffix(2).reversed().reduce(0) { $0 << 8 | Int($1) }
        return Configuration(bytes: block.suffix(length)).flatMap { $0.index == index && $0.format >= kind.format ? $0 : nil }
    }

    /// The format that a version must know to store this entry.
    package var format: DataFormat { configuration?.format ?? kind.format }
}
