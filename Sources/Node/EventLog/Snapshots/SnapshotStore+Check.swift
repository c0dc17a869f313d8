package import Consensus

/// The result of verifying a snapshot file, or a part of it.
package struct SnapshotCheck: Sendable, Equatable {
    /// The snapshot's last entry, according to the file's name.
    package var index: LogIndex
    /// Nil if the table of contents can't be read.
    package var snapshot: SnapshotReference?
    /// The number of intact chunks, and their size as stored.
    package var chunks = 0
    package var bytes: UInt64 = 0
    /// One line for each fault.
    package var faults: [String] = []
    /// The chunk at which to continue; nil at the end of the file.
    package var next: Int?
}

extension SnapshotStore {
    /// Reads and verifies the chunks from `first` on, about `maxBytes` in total.
    ///
    /// Throws `disk`, and `notInLog` if there is no such snapshot. Damage is reported in the result.
    package func check(
        _ index: LogIndex, from first: Int = 0, maxBytes: UInt64 = .max
    ) throws(EventLogError) -> SnapshotCheck {
        var check = SnapshotCheck(index: index)
        let file: SnapshotFile
        do {
            file = try open(index)
        } catch  where error.code == .damaged {
            check.faults.append(error.description)
            return check
        }
        defer { file.close() }
        check.snapshot = file.contents.reference
        for number in file.contents.chunks.indices.dropFirst(first) {
            guard check.bytes < maxBytes else {
                check.next = number
                break
            }
            do {
                check.bytes += UInt64(try file.storedChunk(number).count)
                check.chunks += 1
            } catch  where error.code == .damaged {
                check.faults.append(error.description)
            }
        }
        return check
    }
}
