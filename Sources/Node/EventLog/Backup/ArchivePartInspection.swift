/// What reading every block of one part of the archive has found.
package struct ArchivePartInspection: Sendable, Equatable {
    package struct Damage: Sendable, Equatable {
        package var file: String
        /// Empty if nothing in the file can be used, so that its positions are unknown.
        package var positions: RangeSet<UInt64>
    }

    package var files = 0
    package var bytes: UInt64 = 0
    /// The positions that could be read.
    package var readable = RangeSet<UInt64>()
    package var damage: [Damage] = []
    /// The positions between two files that neither covers.
    package var holes = RangeSet<UInt64>()
    /// The positions before the first file and after the last one that the node should have. Only its log can tell.
    package var missing = RangeSet<UInt64>()

    package init() {}
}

/// Questions of the tools that read or write a folder without a node.
extension ArchiveFiles {
    /// Why blocks wait in memory; nil if none does. `takeFailure` leaves out a full disk, and a lack of descriptors.
    package var writeFailure: EventLogError? { unwritten.error }

    /// Opens the files, and reads all blocks. Throws only if the folder can't be read.
    package func inspect(isDecodable: (ArchiveBlock) -> Bool) throws(EventLogError) -> ArchivePartInspection {
        // A running node begins and removes files meanwhile, so only those count that have blocks before, and exist after.
        let before = try fileNames().filter { size(of: $0) ?? .max > UInt64(ArchiveSegmentHeader.byteCount) }
        try open()
        var position: UInt64 = 0
        while let run = readable.ranges.first(where: { $0.upperBound > position }) {
            position = max(position, run.lowerBound)
            while position < run.upperBound, let block = try block(at: position) {
                if !isDecodable(block) { lose(position, because: "they can't be decoded") }
                position = block.end
            }
        }
        var found = ArchivePartInspection()
        found.files = segments.count
        found.bytes = bytes
        found.readable = readable
        if let first = segments.first?.first {
            found.holes = segments.reduce(RangeSet(first..<next)) { $0.subtracting(RangeSet($1.first..<$1.end)) }
        }
        let after = try fileNames()
        for name in before where after.contains(name) {
            let segment = segments.first { FileNames.archive($0.first, options.kind) == name }
            if segment?.damaged.isEmpty != true {
                found.damage.append(.init(file: name, positions: segment?.damaged ?? RangeSet()))
            }
        }
        return found
    }

    /// From the start of the first file to the end of the last one; nil without files.
    package var span: Range<UInt64>? { segments.first.map { $0.first..<max($0.first, next) } }

    /// Whether these limits may have removed a file before the first one. A file can end with a block of any size.
    package func mayHaveDroppedFiles(under limits: ArchiveOptions, at time: UInt64) -> Bool {
        guard let first = segments.first, let largest = segments.map(\.bytes).max() else { return false }
        return bytes + largest + 3 * limits.reservedBytes > limits.maxBytes || time - min(time, first.time) > limits.maxAge
    }

    private func fileNames() throws(EventLogError) -> [String] {
        do {
            return try disk.list().filter { FileNames.archivePosition($0, options.kind) != nil }.sorted()
        } catch {
            throw EventLogError(error)
        }
    }

    /// The positions before which a node removes the files at this time: for the part's size, and for their age.
    package func cutoffs(at time: UInt64, lastEvent: UInt64) -> (size: UInt64, age: UInt64) {
        var size = bytes
        var cutoffs = (size: retired, age: 0 as UInt64)
        for (slot, segment) in segments.enumerated() {
            let later = segments.dropFirst(slot + 1).first
            if later != nil, size + options.reservedBytes > options.maxBytes { cutoffs.size = segment.end }
            if (later?.time ?? lastEvent) + options.maxAge < time { cutoffs.age = segment.end }
            size -= segment.bytes + segment.indexBytes
        }
        return cutoffs
    }
}
