/// Stops the process with `reason` if the condition is false, in every build. Release builds drop the reason of a
/// `precondition`, where it is needed most, but keep that of a `fatalError`.
@inlinable @inline(__always)
package func invariant(
    _ holds: @autoclosure () -> Bool, _ reason: @autoclosure () -> String, file: StaticString = #fileID, line: UInt = #line
) {
    if !holds() { fatalError(reason(), file: file, line: line) }
}
