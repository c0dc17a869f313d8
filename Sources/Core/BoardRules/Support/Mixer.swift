/// A simple 64-bit hash that is equal in all processes, unlike `Hasher`. Not cryptographic.
package struct Mixer {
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
    static func combine(_ bytes: [UInt8], into first: inout Mixer, and second: inout Mixer) {
        first.combine(UInt64(bytes.count))
        second.combine(UInt64(bytes.count))
        bytes.withUnsafeBytes { bytes in
            var (one, other) = (first.state, second.state)
            forEachWord(of: bytes) { (one, other) = (fold($0, into: one), fold($0, into: other)) }
            (first.state, second.state) = (one, other)
        }
    }

    /// The last word is filled up with zeros.
    @inline(__always)
    private static func forEachWord(of bytes: UnsafeRawBufferPointer, _ body: (UInt64) -> Void) {
        guard let start = bytes.baseAddress else { return }
        let words = bytes.count & ~7
        var offset = 0
        while offset < words {
            body(UInt64(littleEndian: start.loadUnaligned(fromByteOffset: offset, as: UInt64.self)))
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

extension NewJob {
    /// A hash of the posted content and the board. It distinguishes a repeated post from a different one with the same UUID, even
    /// if the job has changed since or has lost its details. The trace context is left out: each attempt to post has its own.
    /// So is what to do with another job that has the key.
    package func content(on board: String) -> UInt64 {
        var mixer = Mixer()
        mixer.combine(board)
        mixer.combine(name)
        mixer.combine(details)
        mixer.combine(UInt64(priority.rawValue))
        mixer.combine(book)
        mixer.combine(key)
        mixer.combine(notBefore)
        mixer.combine(delayMilliseconds)
        mixer.combine(expiresAfterMilliseconds)
        mixer.combine(leaseMilliseconds)
        mixer.combine(failureLimit)
        mixer.combine(lostClaimLimit)
        for tag in tags { mixer.combine(tag) }
        if keyUntil != .ended { mixer.combine(keyUntil) }
        if let keyMilliseconds { mixer.combine(keyMilliseconds) }
        if let extras { mixer.combine(extras) }
        return mixer.value
    }
}
