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
        return FlowControl(board: board) { command throws(JobboardError) in
            try self.run(command)
        } read: { query throws(JobboardError) in
            try self.change { $0.answer(query, on: board) }.get()
        }
    }

    /// One page of a job's parents; see `JobBoard`.
    public func parentsPage(
        of id: JobID, cursor: String = "", limit: Int = 1000, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> RelatedJobs {
        try related(.parents(id, from: cursor, limit: UInt32(clamping: limit)), on: board ?? name)
    }

    /// One page of a job's dependants; see `JobBoard`.
    public func dependantsPage(
        of id: JobID, cursor: String = "", limit: Int = 1000, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> RelatedJobs {
        try related(.dependants(id, from: cursor, limit: UInt32(clamping: limit)), on: board ?? name)
    }

    func related(_ query: FlowQuery, on board: String) throws(JobboardError) -> RelatedJobs {
        let answer = try change { $0.answer(query, on: board) }.get()
        guard case .related(let page) = answer else { preconditionFailure("unexpected response to a read of related jobs") }
        return page
    }
}

/// Reads the file of a time zone, as a node does.
func systemTimeZoneFile(_ name: String) -> [UInt8]? {
    FileManager.default.contents(atPath: SchedulePlanner.timeZoneFolder + "/" + name).map(Array.init)
}
