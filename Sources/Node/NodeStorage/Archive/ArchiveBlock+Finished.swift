import BoardState
import EventLog
import Primitives
import WireFormat

// What a block of finished jobs holds. See `Docs/Formats/Journal.md`.
extension ArchiveBlock {
    /// Its first byte says what it has. It is the lowest that will do, since older releases know only those.
    private enum Layout: UInt8 {
        case jobs = 1
        /// Also marks.
        case records = 2
        /// Also details that are compressed on their own, from format 6 on.
        case compressedDetails = 3
    }

    /// `compressed`: the details of the jobs that have references, by their keys.
    init(_ positions: Range<UInt64>, time: UInt64, jobs: [FinishedJob], compressed: [UInt64: [UInt8]] = [:]) {
        var layout = Layout.jobs
        var bytes = 0
        jobs.lendEach {
            if $0.fate != .complete, layout == .jobs { layout = .records }
            if $0.job.referencedBytes > 0 { layout = .compressedDetails }
            bytes += $0.job.answerBytes
        }
        var writer = ByteWriter(capacity: bytes)
        writer.u8(layout.rawValue)
        jobs.lendEach {
            switch layout {
            case .jobs: writer.finished($0)
            case .records: writer.archived($0)
            case .compressedDetails:
                var record = $0
                writer.varint(UInt64(record.job.referencedBytes))
                if let key = record.job.detailsReference?.key { record.job.fill(with: compressed[key]) }
                writer.archived(record)
            }
        }
        self.init(first: positions.lowerBound, count: UInt32(clamping: positions.count), time: time, payload: writer.bytes)
        hasCompressedParts = layout == .compressedDetails
    }

    /// The records in order of their positions; nil if they can't be decoded.
    var finishedJobs: [FinishedJob]? {
        payload.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            var jobs = [FinishedJob]()
            var next = first
            guard let layout = (try? reader.u8()).flatMap(Layout.init) else { return nil }
            var room = UInt64(Self.maximumBytes)
            while reader.remaining > 0 {
                guard let job = Self.record(from: &reader, in: layout, room: &room), job.job.state == .complete,
                    job.consumed >= next
                else { return nil }
                // The rest was cut off.
                guard job.consumed < end else { break }
                jobs.append(job)
                next = job.consumed + 1
            }
            return jobs
        }
    }

    /// `room`: how much more the block's details may decompress to.
    private static func record(from reader: inout ByteReader, in layout: Layout, room: inout UInt64) -> FinishedJob? {
        guard layout == .compressedDetails else { return try? layout == .jobs ? reader.finished() : reader.archived() }
        guard let length = try? reader.varint(), length <= room, var record = try? reader.archived() else { return nil }
        guard length > 0 else { return record }
        room -= length
        guard let details = record.job.details.withUnsafeBytes({ Compression.restored($0, count: Int(length)) }) else {
            return nil
        }
        record.job.details = details
        return record
    }

    /// This block with only some of its positions and records; nil if it can't be decoded.
    func keeping(_ positions: Range<UInt64>, where isKept: (FinishedJob) -> Bool = { _ in true }) -> ArchiveBlock? {
        guard let jobs = finishedJobs?.filter({ positions.contains($0.consumed) && isKept($0) }) else { return nil }
        return ArchiveBlock(positions, time: time, jobs: jobs)
    }
}
