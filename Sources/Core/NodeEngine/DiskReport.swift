import Consensus
import BoardRules
package import WireFormat

/// How the log's files stand.
package struct DiskReport: Sendable, Equatable {
    package var rawBytes: UInt64 = 0
    package var storedBytes: UInt64 = 0
    package var diskBytes: UInt64 = 0
    /// What is free, and the size of the reserve; nil until it is known.
    package var spaceBytes: UInt64?
    package var syncs: UInt64 = 0
    package var syncP99Microseconds: UInt64 = 0
    package var syncTimes = TimeHistogram()
    package var repair = RepairStatus()

    package init() {}
}
