/// Seals drafts into entries. Compression and digests are implemented outside this module and passed in; `seal` must be pure.
package struct BlockEncoder: Sendable {
    package let seal: @Sendable (EntryDraft) -> Entry

    package init(_ seal: @escaping @Sendable (EntryDraft) -> Entry) {
        self.seal = seal
    }
}
