/// An invariant that must hold between two commands is broken, because of a bug in the rules or an invalid snapshot.
package struct BrokenInvariant: Error, Sendable, Equatable, CustomStringConvertible {
    /// One line that says what is wrong.
    package var description: String

    package init(_ description: String) {
        self.description = description
    }
}

/// Throws `reason` unless the condition holds.
func require(_ holds: Bool, _ reason: @autoclosure () -> String) throws(BrokenInvariant) {
    if !holds { throw BrokenInvariant(reason()) }
}
