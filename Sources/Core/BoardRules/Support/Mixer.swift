/// A simple 64-bit hash that is equal in all processes, unlike `Hasher`. Not cryptographic.
package struct Mixer: Sendable {
    private var state: UInt64 = 0x243f_6a88_85a3_08d3

    package init() {}

    package init(state: UInt64) { self.state = state }

    /// Adds a number. The full-width multiplication spreads each input bit over the whole state.
    package mutating func combine(_ value: UInt64) { state = Self.fold(value, into: state) }

    @inline(__always)
    private static func fold(_ value: UInt64, into state: UInt64) -> UInt64 {
        let product = (state ^ value ^ 0x9e37_79b9_7f4a_7c15).multipliedFullWidth(by: 0xd6e8_feb8_6659_fd93)
        return (product.high ^ product.low) &+ value.byteSwapped &+ 0x1319_8a2e_0370_7344
    }

    package mutating func combine(_ bytes: [UInt8]) {
        bytes.withUnsafeBytes { combine($0) }
    }

    package mutating func combine(_ text: String) {
        let done: Void? = text.utf8.withContiguousStorageIfAvailable { combine(UnsafeRawBufferPointer($0)) }
        if done == nil { combine(Array(text.utf8)) }
    }

    package mutating func combine(_ value: UInt64?) {
        combine(value == nil ? 0 : 1 as UInt64)
        if let value { combine(value) }
    }

    package mutating func combine(_ value: UInt32?) {
        combine(value.map(UInt64.init))
    }

    package mutating func combine(_ moment: JobTimestamp?) {
        combine(moment.map { UInt64(bitPattern: $0.milliseconds) })
    }

    package mutating func combine(_ text: String?) {
        combine(text == nil ? 0 : 1 as UInt64)
        if let text { combine(text) }
    }

    package mutating func combine(_ id: JobID) {
        combine(id.high)
        combine(id.low)
    }

    package mutating func combine(_ end: KeyEnd) {
        switch end {
        case .claimed: combine(1 as UInt64)
        case .ended: combine(2 as UInt64)
        case .time(let time): combine(time)
        }
    }

    package mutating func combine(_ book: JobBook?) {
        combine(book == nil ? 0 : 1 as UInt64)
        guard let book else { return }
        combine(book.uuid)
        combine(book.name)
    }

    package mutating func combine(_ extras: JobExtras) {
        let values = extras.values
        combine(values.group)
        combine(UInt64(values.after.count) << 8 | UInt64(values.afterFailed.rawValue))
        for dependency in values.after {
            combine(dependency.id)
            combine(dependency.position)
        }
        combine(values.afterGroup)
        combine(values.maxDelayMilliseconds)
        combine(values.schedule)
        combine(values.scheduledFor)
        combine(values.turn)
        if let limit = values.maxRunMilliseconds { combine(limit) }
        if values.isGroupInherited { combine("group_inherited") }
        if let hook = values.workflow?.values.hook { combine(hook.content(on: "")) }
    }

    /// Starts with the length, so that moving bytes between adjacent texts changes the hash.
    package mutating func combine(_ bytes: UnsafeRawBufferPointer) {
        combine(UInt64(bytes.count))
        var mixed = state
        Self.forEachWord(of: bytes) { mixed = Self.fold($0, into: mixed) }
        state = mixed
    }

    /// Like `combine` on each of them, in the time that one takes: each step waits for the result of the last.
    static func combine(_ bytes: UnsafeRawBufferPointer, into first: inout Mixer, and second: inout Mixer) {
        first.combine(UInt64(bytes.count))
        second.combine(UInt64(bytes.count))
        var one = first.state
        var other = second.state
        forEachWord(of: bytes) {
            one = fold($0, into: one)
            other = fold($0, into: other)
        }
        first.state = one
        second.state = other
    }

    /// The same for a text of its own in each of the mixers, three at a time.
    static func combine(into mixers: inout [Mixer], _ text: (Int) -> [UInt8]) {
        let together = mixers.count - mixers.count % 3
        for index in stride(from: 0, to: together, by: 3) {
            text(index).withUnsafeBytes { first in
                text(index + 1).withUnsafeBytes { second in
                    text(index + 2).withUnsafeBytes { combine((first, second, $0), into: &mixers, at: index) }
                }
            }
        }
        for index in together..<mixers.count { mixers[index].combine(text(index)) }
    }

    private static func combine(
        _ texts: (UnsafeRawBufferPointer, UnsafeRawBufferPointer, UnsafeRawBufferPointer), into mixers: inout [Mixer],
        at index: Int
    ) {
        var first = fold(UInt64(texts.0.count), into: mixers[index].state)
        var second = fold(UInt64(texts.1.count), into: mixers[index + 1].state)
        var third = fold(UInt64(texts.2.count), into: mixers[index + 2].state)
        let common = min(texts.0.count, texts.1.count, texts.2.count) & ~7
        for offset in stride(from: 0, to: common, by: 8) {
            first = fold(word(at: offset, of: texts.0), into: first)
            second = fold(word(at: offset, of: texts.1), into: second)
            third = fold(word(at: offset, of: texts.2), into: third)
        }
        func finished(_ state: UInt64, _ text: UnsafeRawBufferPointer) -> Mixer {
            var state = state
            forEachWord(of: UnsafeRawBufferPointer(rebasing: text[common...])) { state = fold($0, into: state) }
            return Mixer(state: state)
        }
        mixers[index] = finished(first, texts.0)
        mixers[index + 1] = finished(second, texts.1)
        mixers[index + 2] = finished(third, texts.2)
    }

    @inline(__always)
    private static func word(at offset: Int, of bytes: UnsafeRawBufferPointer) -> UInt64 {
        UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
    }

    /// The last word is filled up with zeros.
    @inline(__always)
    private static func forEachWord(of bytes: UnsafeRawBufferPointer, _ body: (UInt64) -> Void) {
        let words = bytes.count & ~7
        var offset = 0
        while offset < words {
            body(word(at: offset, of: bytes))
            offset &+= 8
        }
        guard words < bytes.count else { return }
        var tail: UInt64 = 0
        for offset in words..<bytes.count { tail |= UInt64(bytes[offset]) << UInt64(8 * (offset - words)) }
        body(tail)
    }

    /// The hash of everything combined so far. Snapshots contain it, so it shares no code with the random generator.
    package var value: UInt64 {
        var mixed = state
        mixed = (mixed ^ (mixed >> 30)) &* 0xbf58_476d_1ce4_e5b9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
        return mixed ^ (mixed >> 31)
    }
}
