/// Reading an element of an array, or of its span, first retains every reference in it. A mutable access doesn't, so these make
/// one. It must never write, since the array's storage may be shared.
extension Array {
    /// Calls `body` with one element, without copying it.
    @inlinable @inline(__always)
    package func lend<Result, Failure>(at offset: Int, to body: (Element) throws(Failure) -> Result) throws(Failure) -> Result {
        precondition(indices.contains(offset), "Index out of range")
        return try withUnsafeBufferPointer { elements throws(Failure) in
            try Self.lend(&UnsafeMutableBufferPointer(mutating: elements)[offset], to: body)
        }
    }

    @inlinable @inline(__always)
    package func lendEach(to body: (Element) -> Void) {
        withUnsafeBufferPointer { elements in
            let lent = UnsafeMutableBufferPointer(mutating: elements)
            for offset in lent.indices { Self.lend(&lent[offset], to: body) }
        }
    }

    @inlinable @inline(__always)
    package func sum(of value: (Element) -> Int) -> Int {
        var sum = 0
        lendEach { sum += value($0) }
        return sum
    }

    @inlinable @inline(__always)
    static func lend<Result, Failure>(_ element: inout Element, to body: (Element) throws(Failure) -> Result) throws(Failure)
        -> Result
    {
        try body(element)
    }
}
