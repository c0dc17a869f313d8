import BoardState
#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif
public import Jobboard
import NodeEngine

extension InMemoryJobBoard {
    /// The groups and schedules of a board. Schedules run as you advance the clock, which starts at 2026-01-01T00:00:00Z.
    /// - Parameter board: nil for the board that was named at the start.
    public func flowControl(board: String? = nil) -> FlowControl {
        let board = board ?? name
        return FlowControl { command throws(JobboardError) in
            try self.run(.flow(board: board, command))
        } read: { query throws(JobboardError) in
            try self.change { $0.answer(query, on: board) }.get()
        }
    }
}

/// Reads the file of a time zone, as a node does.
func systemTimeZoneFile(_ name: String) -> [UInt8]? {
    FileManager.default.contents(atPath: SchedulePlanner.timeZoneFolder + "/" + name).map(Array.init)
}
