/// A board with its counters, and what was set for it.
public struct BoardStatus: Sendable, Equatable {
    package var summary: BoardsPage.Board
    /// What is paused: first the whole board, then jobs of single names.
    public let pauses: [BoardPause]
    /// What differs from the cluster's defaults.
    public let settings: BoardSettings
    /// 0 unless the board has `maxBytes`.
    package let countedBytes: Int

    package init(summary: BoardsPage.Board, pauses: [BoardPause], settings: BoardSettings, countedBytes: Int = 0) {
        self.summary = summary
        self.pauses = pauses
        self.settings = settings
        self.countedBytes = countedBytes
    }

    /// The board's name.
    public var name: String { summary.name }
    /// The number of jobs on the board that are not claimed.
    public var unclaimed: Int { Int(summary.unclaimed) }
    /// How many of them can be claimed now. Jobs whose name is paused, or whose group is at a limit, count too.
    public var ready: Int { Int(summary.ready) }
    /// How many of the unclaimed jobs are suspended.
    public var suspended: Int { Int(summary.flow.suspended) }
    /// The jobs that workers couldn't go on with.
    public var held: Int { Int(summary.flow.held) }
    /// The number of claimed jobs.
    public var claimed: Int { Int(summary.claimed) }
    /// The number of all jobs ever consumed, whether still remembered or not.
    public var complete: Int { Int(summary.complete) }
    /// The number of jobs in the trash.
    public var trashed: Int { Int(summary.trashed) }
    /// The size of the unclaimed and claimed jobs, which counts against `maxBytes`; nil if the board has no such limit.
    public var bytes: Int? { settings.maxBytes == nil ? nil : countedBytes }
    /// Since when the first ready job can be claimed; nil if no job is ready.
    public var readySince: JobTimestamp? { summary.readySince }
}
