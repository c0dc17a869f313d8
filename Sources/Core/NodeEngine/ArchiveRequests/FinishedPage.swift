package import BoardState
import Primitives

/// The jobs that were consumed at some consecutive positions.
package struct FinishedPage: Sendable {
    package let positions: Range<UInt64>
    package let jobs: [FinishedJob]
    /// The `answerBytes` of each job, without details that are yet to be read.
    package let sizes: [Int]
    /// The log time, from format 4 on; before that 0.
    package let time: UInt64
    /// The details of those jobs that still refer to them, by their keys, as their records have them.
    package let compressed: [UInt64: [UInt8]]
    /// The length of the details that are yet to be read. The files get no page with such jobs.
    let unreadBytes: Int

    init(positions: Range<UInt64>, jobs: consuming [FinishedJob], time: UInt64, compressed: [UInt64: [UInt8]] = [:]) {
        var sizes = [Int]()
        var unreadBytes = 0
        sizes.reserveCapacity(jobs.count)
        jobs.lendEach {
            let unread = compressed.isEmpty ? Int($0.job.referencedBytes) : 0
            sizes.append($0.job.answerBytes - unread)
            unreadBytes += unread
        }
        self.positions = positions
        self.jobs = jobs
        self.sizes = sizes
        self.time = time
        self.compressed = compressed
        self.unreadBytes = unreadBytes
    }

    package var byteCount: Int { sizes.reduce(64, +) }

    var references: [DetailsReference] { jobs.compactMap(\.job.detailsReference) }

    /// Consecutive pages, each of which ends once it refers to this much.
    func split(atUnread limit: Int) -> [FinishedPage] {
        var pages = [FinishedPage]()
        var start = 0
        var bytes = 0
        for offset in jobs.indices {
            bytes += Int(jobs[offset].job.referencedBytes)
            guard bytes >= limit || offset == jobs.count - 1 else { continue }
            let end = offset == jobs.count - 1 ? positions.upperBound : jobs[offset].consumed + 1
            pages.append(part((pages.last?.positions.upperBound ?? positions.lowerBound)..<end, jobs[start...offset]))
            start = offset + 1
            bytes = 0
        }
        return pages
    }

    /// What comes before and after the jobs that lack their details.
    var filledParts: [FinishedPage] {
        guard unreadBytes > 0, let first = jobs.firstIndex(where: { $0.job.referencedBytes > 0 }),
            let last = jobs.lastIndex(where: { $0.job.referencedBytes > 0 })
        else { return [self] }
        return [
            part(positions.lowerBound..<jobs[first].consumed, jobs[..<first]),
            part(jobs[last].consumed + 1..<positions.upperBound, jobs[(last + 1)...]),
        ]
    }

    /// A job whose details were not found becomes partial.
    func filled(with found: [UInt64: [UInt8]]) -> FinishedPage {
        var jobs = jobs
        var compressed: [UInt64: [UInt8]] = [:]
        for offset in jobs.indices {
            guard let reference = jobs[offset].job.detailsReference else { continue }
            if let bytes = found[reference.key], bytes.count < reference.length {
                compressed[reference.key] = bytes
            } else {
                jobs[offset].job.fill(with: found[reference.key])
            }
        }
        return FinishedPage(positions: positions, jobs: jobs, time: time, compressed: compressed)
    }

    private func part(_ positions: Range<UInt64>, _ jobs: ArraySlice<FinishedJob>) -> FinishedPage {
        FinishedPage(positions: positions, jobs: Array(jobs), time: time)
    }
}
