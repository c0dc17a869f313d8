/// A sealed entry. Every disk and every peer gets the same bytes.
package struct Entry: Sendable, Equatable {
    package let kind: EntryKind
    package let term: Term
    package let index: LogIndex
    package let time: UInt64
    package let firstCommand: UInt64
    package let commandCount: UInt32
    package let parent: Digest
    /// The digest of the header. The header contains the digests of the parent and of the body, so this identifies the whole
    /// log up to here.
    package let digest: Digest
    /// The header and the body as stored. Opaque to consensus.
    package let block: [UInt8]

    package init(
        kind: EntryKind, term: Term, index: LogIndex, time: UInt64, firstCommand: UInt64, commandCount: UInt32,
        parent: Digest, digest: Digest, block: [UInt8]
    ) {
        self.kind = kind
        self.term = term
        self.index = index
        self.time = time
        self.firstCommand = firstCommand
        self.commandCount = commandCount
        self.parent = parent
        self.digest = digest
        self.block = block
    }

    package static func == (left: Entry, right: Entry) -> Bool {
        left.digest == right.digest
    }

    /// What the log keeps in memory when the bytes are only on disk.
    package var summary: EntrySummary {
        EntrySummary(
            kind: kind, term: term, index: index, time: time, nextCommand: firstCommand + UInt64(commandCount), digest: digest,
            byteCount: UInt32(block.count))
    }
}

/// The kind of content that an entry has.
package enum EntryKind: UInt8, Sendable, CaseIterable {
    /// Commands for the state machine.
    case commands = 1
    /// The first entry of a leader's term. Committing it commits everything before it (dissertation, section 6.4).
    case termStart = 2
    /// Only the time, so that deadlines can pass while no commands arrive.
    case tick = 3
    /// No content. Every node takes a snapshot of its state here, so that all snapshots have the same bytes.
    case snapshotMark = 4
    /// A `Configuration`: the cluster's members and format. 0.1.0 can neither store nor acknowledge this kind.
    case configuration = 5

    /// The oldest format that has this kind.
    package var format: DataFormat { self == .configuration ? .two : .one }
}

/// Identifies a snapshot of the state machine, which contains the effects of all entries up to `last`.
package struct SnapshotReference: Hashable, Sendable {
    /// The last entry whose effects it contains.
    package let last: EntrySummary
    /// The digest of its table of contents, which lists the digest of every chunk.
    package let digest: Digest

    package init(last: EntrySummary, digest: Digest) {
        self.last = last
        self.digest = digest
    }

    package var index: LogIndex { last.index }
}

/// An entry that a leader is about to append, before it is sealed.
package struct EntryDraft: Sendable {
    package var kind: EntryKind
    package var term: Term
    package var index: LogIndex
    /// Log time in milliseconds since the Unix epoch; never less than the previous entry's.
    package var time: UInt64
    /// The number of its first command; commands are numbered through the whole log, from 0.
    package var firstCommand: UInt64
    package var commandCount: UInt32
    /// The digest of the previous entry.
    package var parent: Digest
    package var payload: [UInt8]

    package init(
        kind: EntryKind, term: Term, index: LogIndex, time: UInt64, firstCommand: UInt64, commandCount: UInt32,
        parent: Digest, payload: [UInt8]
    ) {
        self.kind = kind
        self.term = term
        self.index = index
        self.time = time
        self.firstCommand = firstCommand
        self.commandCount = commandCount
        self.parent = parent
        self.payload = payload
    }
}

/// An entry without its bytes.
package struct EntrySummary: Sendable, Hashable {
    package let kind: EntryKind
    package let term: Term
    package let index: LogIndex
    package let time: UInt64
    /// The number of the first command after this entry.
    package let nextCommand: UInt64
    package let digest: Digest
    package let byteCount: UInt32

    package init(
        kind: EntryKind, term: Term, index: LogIndex, time: UInt64, nextCommand: UInt64, digest: Digest, byteCount: UInt32
    ) {
        self.kind = kind
        self.term = term
        self.index = index
        self.time = time
        self.nextCommand = nextCommand
        self.digest = digest
        self.byteCount = byteCount
    }

    /// The summary at index 0, before the first entry.
    package static let beforeFirst = EntrySummary(
        kind: .tick, term: 0, index: 0, time: 0, nextCommand: 0, digest: .zero, byteCount: 0)
}
