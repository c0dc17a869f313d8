/// What a bulk operation would do, as far as a part of the jobs was looked at.
public struct BulkPreview: Sendable, Equatable {
    /// How many jobs were looked at.
    public package(set) var examined: Int
    /// About how many there are to look at altogether.
    public package(set) var expected: Int
    /// How many of those that were looked at match.
    public package(set) var matched: Int
    /// How many of these can't be changed, for the reasons in `notices`.
    public package(set) var skipped: Int
    /// The first jobs that would be changed, at most 10, without details and results.
    public package(set) var sample: [Job]
    /// Where to go on; nil if all jobs were looked at.
    public package(set) var cursor: Cursor?
    /// Jobs that were posted after this position were not looked at.
    public let position: UInt64
    /// The parts of the archive that were not looked at, since all nodes have lost them.
    public package(set) var lostRanges: [LostRange] = []
    /// The warnings and refusals of the jobs up to the request's `limit`.
    public package(set) var notices = BulkNotices()

    package init(
        examined: Int, expected: Int, matched: Int, skipped: Int, sample: [Job], cursor: Cursor?, position: UInt64
    ) {
        self.examined = examined
        self.expected = expected
        self.matched = matched
        self.skipped = skipped
        self.sample = sample
        self.cursor = cursor
        self.position = position
    }

    /// How many of the jobs that match can be changed.
    package var changeable: Int { matched - skipped }

    /// The maximum number of jobs in `sample`.
    package static let maxSamples = 10

    /// Where a search goes on: after the job that was posted at `after`, up to the one at `last`.
    public struct Cursor: Sendable, Equatable {
        package var after: UInt64
        package var last: UInt64

        package init(after: UInt64, last: UInt64) {
            self.after = after
            self.last = last
        }

        /// Like a purge, its preview goes through the archive before the memory. Clients see only a larger `after`.
        package init(archive position: UInt64, last: UInt64) { self.init(after: position | Self.archiveFlag, last: last) }

        package var archivePosition: UInt64? { after & Self.archiveFlag == 0 ? nil : after & ~Self.archiveFlag }

        /// For a check that gives up on the archive: goes through the memory, with the jobs that the archive has too.
        package init(onlyMemoryAfter position: UInt64, last: UInt64) { self.init(after: position | Self.memoryFlag, last: last) }

        package var onlyMemoryPosition: UInt64? { after & Self.memoryFlag == 0 ? nil : after & ~Self.memoryFlag }

        private static let archiveFlag: UInt64 = 1 << 62
        private static let memoryFlag: UInt64 = 1 << 61

        /// The cursor as a text, from which `init(text:)` makes it again.
        public var text: String { "\(after)-\(last)" }

        /// Nil if the text is none that a cursor had.
        public init?(text: String) {
            let parts = text.split(separator: "-", omittingEmptySubsequences: false).map { UInt64($0) }
            guard parts.count == 2, let after = parts[0], let last = parts[1] else { return nil }
            self.init(after: after, last: last)
        }
    }

    /// Adds what the next part of the same search has found.
    public mutating func add(_ next: BulkPreview) {
        examined += next.examined
        expected = max(expected, next.expected)
        matched += next.matched
        skipped += next.skipped
        sample += next.sample.prefix(Self.maxSamples - min(sample.count, Self.maxSamples))
        cursor = next.cursor
        lostRanges.merge(next.lostRanges)
        notices.add(next.notices)
    }
}
