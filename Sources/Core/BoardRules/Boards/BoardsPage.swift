/// Boards with their counters, in order of their names.
package struct BoardsPage: Sendable, Equatable {
    /// One board as it stands.
    package struct Board: Sendable, Equatable {
        package var name: String
        package var unclaimed: UInt64 = 0
        /// How many of the unclaimed jobs can be claimed now.
        package var ready: UInt64 = 0
        package var claimed: UInt64 = 0
        /// All jobs ever consumed.
        package var complete: UInt64 = 0
        package var trashed: UInt64 = 0
        /// Since when the first ready job can be claimed; nil if no job is ready.
        package var readySince: JobTimestamp?
        /// When the oldest claim began. Only in a page of boards, and from format 6 on.
        package var claimedSince: JobTimestamp?
        /// What a pause of the whole board stops.
        package var stopped: BoardFlow = []
        /// How many names have jobs that are paused on their own.
        package var pausedNames: UInt64 = 0
        package var flow = FlowCounts()

        package init(name: String) {
            self.name = name
        }
    }

    /// What flow control does on a board.
    package struct FlowCounts: Sendable, Equatable {
        package var groups: UInt64 = 0
        /// Ready jobs that their groups hold back.
        package var limited: UInt64 = 0
        /// Unclaimed jobs that wait for other jobs.
        package var dependent: UInt64 = 0
        package var schedules: UInt64 = 0
        /// Unclaimed jobs that wait for their steps.
        package var suspended: UInt64 = 0
        /// Jobs that workers couldn't go on with.
        package var held: UInt64 = 0

        package init() {}
    }

    package var boards: [Board]
    /// The name of the board after these; nil at the end.
    package var next: String?
    /// The position of the last event that was applied on the node that answered.
    package var position: UInt64

    package init(boards: [Board], next: String?, position: UInt64) {
        self.boards = boards
        self.next = next
        self.position = position
    }
}
