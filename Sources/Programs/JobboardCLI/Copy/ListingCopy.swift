import BoardRules
import CommandSupport
import Jobboard

/// Copies the jobs of a listing, as `board copy` does those of a board.
struct ListingCopy: Sendable {
    struct Outcome: Sendable {
        /// One for each job of the listing that the cluster has now.
        var answers: [PostedJob] = []
        var losses: [String] = []
        /// The number of jobs that were left out because of their keys.
        var conflicts = 0
    }

    /// The copy has begun, so a part of it may be there.
    struct Interruption: Error {
        let failure: CommandFailure
    }

    let client: JobboardClient
    /// All jobs go to the client's board.
    let overridesBoard: Bool
    let dropsLostParents: Bool

    /// Changes nothing unless the jobs of all boards can be copied.
    func copy(_ rows: [FiledJob]) async throws -> Outcome {
        var outcome = Outcome()
        var boards: [String: [Job]] = [:]
        let now = JobTimestamp.now
        if overridesBoard, !BoardOptions.isTyped, Set(rows.compactMap(\.board)).count > 1 {
            throw CommandFailure.usage("JOBBOARD_BOARD would merge the listed boards; unset it, or pass --board to merge them")
        }
        for (place, row) in rows.enumerated() {
            guard let listed = row.listed, listed.state != .complete else {
                outcome.losses.append(PostingTally.Remark.complete.rawValue)
                continue
            }
            if let obstacle = listed.obstacle { throw CommandFailure.cannotCopy(row.job.id, obstacle) }
            guard row.job.onConflict == NewJob(name: row.job.name).onConflict else {
                throw CommandFailure.cannotCopy(
                    row.job.id, "is listed, so it can't have on_conflict; remove that or its \"state\"")
            }
            let board = overridesBoard ? client.board : row.board ?? client.board
            if row.board ?? board != board { outcome.losses.append(PostingTally.Remark.board.rawValue) }
            boards[board, default: []].append(listed.job(row.job, on: board, place: UInt64(place), now: now))
        }
        var copies: [BoardCopy] = []
        for (board, jobs) in boards.sorted(by: { $0.key < $1.key }) {
            copies.append(
                try await BoardCopy(CopySource(board: board, listed: jobs), to: client, dropsLostParents: dropsLostParents))
        }
        for copy in copies {
            do {
                let written = try await copy.write(to: client)
                outcome.answers += copy.plan.present.map { PostedJob(job: $0, duplicate: true) } + written.answers
                outcome.losses += copy.plan.steps.flatMap(\.losses).map(\.rawValue)
                outcome.conflicts += written.conflicts
            } catch {
                throw Interruption(failure: CommandFailure(error))
            }
        }
        return outcome
    }
}
