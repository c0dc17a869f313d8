/// What one node sends does not reach another, or only its datagrams do, which carry neither pre-votes nor entries.
package struct BrokenLink: Sendable, Hashable {
    package var from: UInt64
    package var to: UInt64

    package init(from: UInt64, to: UInt64) {
        self.from = from
        self.to = to
    }
}
