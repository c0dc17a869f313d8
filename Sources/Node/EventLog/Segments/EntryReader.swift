import Consensus

/// Reads entries at known locations. Blocks that lie next to each other are read with one call.
struct EntryReader {
    private static let runBytes: UInt64 = 1 << 20

    let disk: any Disk
    let files: LogFiles
    let cluster: UInt64

    func read(
        _ state: LogState, from index: LogIndex, through last: LogIndex, maxBytes: Int
    ) throws(EventLogError) -> [Entry] {
        var entries: [Entry] = []
        var left = maxBytes
        var next = index
        while next <= min(last, state.last.index),
            let run = run(state, from: next, through: last, maxBytes: left, forced: entries.isEmpty)
        {
            try read(run, of: state, from: next, into: &entries)
            next += UInt64(run.count)
            left -= run.reduce(0) { $0 + Int($1.length) }
        }
        return entries
    }

    /// The next blocks that lie in one file in ascending order and fit in one read and in `maxBytes`. Blocks in a patch file may
    /// be in another order than in the log. If `forced`, the first block is returned whatever its size.
    private func run(
        _ state: LogState, from index: LogIndex, through last: LogIndex, maxBytes: Int, forced: Bool
    ) -> [BlockLocation]? {
        var run: [BlockLocation] = []
        var left = maxBytes
        var next = index
        while next <= last, let location = state.location(of: next) {
            if let first = run.first, let before = run.last {
                guard location.segment == first.segment, location.isPatch == first.isPatch else { break }
                guard Int(location.length) <= left, location.offset > before.offset else { break }
                guard UInt64(location.offset) + UInt64(location.length) - UInt64(first.offset) <= Self.runBytes else { break }
            } else {
                guard forced || Int(location.length) <= left else { break }
            }
            run.append(location)
            left -= Int(location.length)
            next += 1
        }
        return run.isEmpty ? nil : run
    }

    private func read(
        _ run: [BlockLocation], of state: LogState, from index: LogIndex, into entries: inout [Entry]
    ) throws(EventLogError) {
        let start = UInt64(run[0].offset)
        let end = UInt64(run[run.count - 1].offset) + UInt64(run[run.count - 1].length)
        let bytes: [UInt8]
        let name: String
        do {
            let source = try files.source(of: run[0])
            name = source.name
            bytes = try disk.read(source.file, at: start, count: Int(end - start))
        } catch {
            throw EventLogError(error)
        }
        for (ordinal, location) in run.enumerated() {
            let offset = Int(UInt64(location.offset) - start)
            let range = offset..<offset + Int(location.length)
            let expected = index + UInt64(ordinal)
            guard range.upperBound <= bytes.count else { throw damaged(name, location, expected, "the file is too short") }
            do throws(BlockError) {
                let entry = try parse(bytes, range)
                guard entry.index == expected, entry.digest == state.slot(of: expected)?.digest else { throw .otherEntry }
                entries.append(entry)
            } catch {
                throw damaged(name, location, expected, error.description)
            }
        }
    }

    private func parse(_ bytes: [UInt8], _ range: Range<Int>) throws(BlockError) -> Entry {
        let parsed = bytes.withUnsafeBytes { buffer in
            Result { () throws(BlockError) in try BlockCodec.parse(buffer.part(range), cluster: cluster) }
        }
        return try parsed.get()
    }

    private func damaged(_ file: String, _ location: BlockLocation, _ index: LogIndex, _ why: String) -> EventLogError {
        EventLogError(.damaged, "\(file): entry \(index) at offset \(location.offset) is damaged: \(why)")
    }
}
