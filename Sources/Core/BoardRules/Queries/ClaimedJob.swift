/// The job of a claim that a session owns.
package struct ClaimedJob: Sendable, Equatable {
    package var board: String
    package var id: JobID

    package init(board: String, id: JobID) {
        self.board = board
        self.id = id
    }
}
