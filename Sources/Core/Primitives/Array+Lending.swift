extension Array {
    /// Calls `body` with each element, without copying it.
    ///
    /// Any loop that reads an array, or its span, first retains every reference in the element. A mutable access doesn't. The
    /// array is left unchanged, but it is copied if it is shared.
    @inlinable @inline(__always)
    package mutating func lendEach(to body: (Element) -> Void) {
        for offset in indices { Self.lend(&self[offset], to: body) }
    }

    @inlinable @inline(__always)
    static func lend(_ element: inout Element, to body: (Element) -> Void) { body(element) }
}
