package import BoardRules

/// The client for which a gateway makes a request. A class, so that requests without one carry only an empty reference.
package final class Caller: Sendable, Hashable {
    /// Nil for an anonymous caller.
    package let token: JobboardToken?

    package init(_ token: JobboardToken?) { self.token = token }

    package static func == (left: Caller, right: Caller) -> Bool { left.token == right.token }

    package func hash(into hasher: inout Hasher) { hasher.combine(token) }
}
