import BoardState
import Consensus
import WireFormat

/// Decides which jobs are held because no reachable node has their details, and which are released. Only a leader uses it.
struct DetailsHolds: Sendable {
    /// Answers that contain jobs with lost details. An answer to a claim is sent only after a hold has ended that claim.
    var waiting: [(client: ClientReference, response: Response)] = []
    /// The current pass's progress through all jobs (`jobCursor`) and through the held ones (`heldCursor`); nil when done.
    private var jobCursor: Int?
    private var heldCursor: UInt64?
    private var nextPass: UInt64 = 0

    /// Continues the pass over the jobs, and returns the next jobs to hold or release. `lost`: the keys of all lost details.
    mutating func next(lost: Set<UInt64>, in machine: BoardMachine, now: UInt64, pause: UInt64) -> [JobHold] {
        if jobCursor == nil, heldCursor == nil, now >= nextPass {
            jobCursor = lost.isEmpty ? nil : 0
            heldCursor = machine.heldCount == 0 ? nil : 0
            nextPass = now + pause + UInt64(machine.jobCount / 50)
        }
        if jobCursor != nil { return machine.holds(forKeys: lost, cursor: &jobCursor) }
        guard let position = heldCursor else { return [] }
        let held = machine.heldJobs(after: position, limit: BoardLimits.holds)
        heldCursor = held.last?.job.position
        return held.filter { !lost.contains($0.details.key) }.map { JobHold($0.job, key: $0.details.key, isHeld: false) }
    }
}

extension Outcome {
    /// A hold for each claimed job in this outcome that still lacks its details.
    var holds: [JobHold] {
        switch self {
        case .claimed(let jobs):
            jobs.compactMap { job in
                job.detailsReference.map { JobHold(JobLink(job), key: $0.key, isHeld: true, fence: job.fence ?? 0) }
            }
        case .exchanged(let outcomes): outcomes.flatMap(\.holds)
        default: []
        }
    }

    /// The outcome without the claimed jobs that lack their details, since no worker may get those.
    var withoutHeldJobs: Outcome {
        switch self {
        case .claimed(let jobs) where !jobs.isEmpty && jobs.allSatisfy({ $0.referencedBytes > 0 }):
            // A claim of one job has no empty answer. This code makes every library ask again.
            .refused(JobboardError(.overloaded, "job \(jobs[0].id) is held, since no reachable node has its details; try again"))
        case .claimed(let jobs): .claimed(jobs.filter { $0.referencedBytes == 0 })
        case .exchanged(let outcomes): .exchanged(outcomes.map(\.withoutHeldJobs))
        default: self
        }
    }
}

extension JobLink {
    init(_ job: Job) { self.init(board: job.board, id: job.id, position: job.position) }
}
