/// A caller's name for one request. Requests with the same name and content have one effect and one answer, whatever node,
/// connection or session they come over.
///
/// The client computes both digests, and nodes only compare them. A caller that constructs collisions gets the answer to one of
/// its requests for another one. It harms no other caller, since the node salts the names of each principal.
///
/// A class, so that a command without a key, like nearly all, is only one empty reference larger.
package final class IdempotencyKey: Sendable, Equatable {
    package struct Name: Hashable, Sendable {
        /// Covers the kind of command and the caller's text.
        package var text: ContentDigest

        package init(text: ContentDigest) { self.text = text }
    }

    package let name: Name
    /// Covers everything that the caller asks for.
    package let content: ContentDigest
    /// A library has made it up for its own retries. That decides only which table keeps it, from format 5 on.
    package let isAutomatic: Bool

    package init(name: Name, content: ContentDigest, isAutomatic: Bool = false) {
        self.name = name
        self.content = content
        self.isAutomatic = isAutomatic
    }

    package static func == (left: IdempotencyKey, right: IdempotencyKey) -> Bool {
        left === right || left.name == right.name && left.content == right.content && left.isAutomatic == right.isAutomatic
    }
}
