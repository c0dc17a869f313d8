import BoardRules
import Jobboard

extension JobboardClient {
    /// The status of the board, or an empty one: a board without jobs goes away with its last pause or setting.
    func boardStatusOrEmpty() async throws(JobboardError) -> BoardStatus {
        do {
            return try await boardStatus()
        } catch {
            guard error.code == .notFound else { throw error }
            return BoardStatus(summary: BoardsPage.Board(name: board), pauses: [], settings: BoardSettings())
        }
    }
}
