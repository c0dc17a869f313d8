import BoardRules
package import Consensus
package import EventLog
import NodeEngine

extension SnapshotFile {
    /// The format of its state. Its folder has at least that, whatever a damaged superblock says.
    package func format() throws(EventLogError) -> DataFormat {
        var start: [UInt8] = []
        for number in contents.chunks.indices where start.count < 8 { start += try chunk(number) }
        var decoder = SnapshotDecoder(findingReferences: BoardLimits())
        do { try decoder.take(Array(start.prefix(8))) } catch {
            throw EventLogError(.damaged, "the snapshot up to entry \(contents.last.index) can't be read: \(error)")
        }
        return decoder.format
    }
}
