import BoardRules
import CommandSupport
import WireFormat

/// A job as a file has it, which may be the output of `jobboard list`.
struct FiledJob: Sendable {
    /// What a listed job had that its copy lacks.
    enum Loss: String, CaseIterable {
        case claim = "claimed before, now unclaimed"
        case end = "trashed or complete before, now claimable (--keep-state prevents that)"
        case expiry = "copied without the expiry"
        case key = "copied without a key that was released or about to be"
        case checkpoint = "copied without the checkpoint"
        case steps = "copied without the steps and signals (list with --with-steps, and post with --keep-state)"
        case parents = "copied without any parents that have finished"
        case schedule = "posted only once: \"schedule\" is ignored; see 'jobboard schedule set'"
        case result = "left out because complete"
        case board = "posted to the board from --board or JOBBOARD_BOARD instead of the listed one"
        case conflict = "not posted because another job has the key"
        case trashed = "won't run: a cancelled or failed job has the same uuid or key, or is a dependency"
    }

    var job: NewJob
    let board: String?
    let state: JobState?
    /// Why it is in the trash, if it is.
    let lastFailure: String?
    /// Its place in the posting order of the board that listed it; nil if it is not from a listing.
    let position: UInt64?
    private(set) var losses: [Loss] = []
    /// Its steps and signals, if the file shows them.
    private(set) var steps: StepCopy?
    /// Why `--keep-state` can't reproduce it; nil if it can.
    private(set) var obstacle: String?
    /// The job that its `on_trash` has posted.
    private(set) var hookJob: JobID?

    /// The job gets its uuid here, so that repeating its post can't create a second one.
    init(_ value: JSONValue, of text: [UInt8], name: String?) throws(JobboardError) {
        func member(_ name: String) -> JSONValue? { value.members?.first { $0.name == name && !$0.value.isNull }?.value }
        job = try NewJobJSON.read(value, of: text, otherwise: .random(), name: name)
        if let name, !job.name.hasSameBytes(as: name) {
            throw JobboardError(.invalidArgument, "\"name\" must be \"\(name)\", as on the command line")
        }
        board = member("board")?.string
        if board == nil, member("board") != nil { throw JobboardError(.invalidArgument, "\"board\" must be a string") }
        state = member("state")?.string.flatMap { JobState(spelled: $0) }
        lastFailure = member("last_failure")?.string
        position = state == nil ? nil : member("position")?.unsigned
        if state == nil, member("schedule") != nil { losses.append(.schedule) }
        guard let state else { return }
        if state == .claimed { losses.append(.claim) }
        if member("expires_on") != nil { losses.append(.expiry) }
        if member("checkpoint") != nil { losses.append(.checkpoint) }
        let parents = max(member("parents")?.items?.count ?? 0, member("posted_by") == nil ? 0 : 1)
        if member("parent_group") != nil || parents > job.after.count { losses.append(.parents) }
        let (isOver, wasClaimed) = (state == .trashed || state == .complete, member("claims")?.unsigned ?? 0 > 0)
        if job.dropReleasedKey(isOver: isOver, wasClaimed: wasClaimed, now: .now) { losses.append(.key) }
        steps = try StepCopy(value, of: text)
        hookJob = member("on_trash_job")?.string.flatMap { JobID(spelled: $0) }
        let hasOldSteps = member("checkpoint")?.members?.contains { $0.name == "$steps" } ?? false
        let lacksSteps = member("omitted_steps") != nil
        if steps != nil || hasOldSteps || lacksSteps { losses.append(.steps) }
        if member("called_by") != nil || steps?.steps.contains(where: { $0.kind == .child }) == true {
            obstacle = "belongs to a family of jobs; use 'jobboard board copy'"
        } else if lacksSteps {
            obstacle = "has steps or signals that the file lacks; list it with --with-steps"
        } else {
            obstacle = steps?.obstacle(for: job)
        }
    }

    /// The job as `--keep-state` posts it. `trashedParent`: the job whose `on_trash` has posted it.
    func keepingState(trashedParent: JobID?) -> FiledJob {
        var kept = self
        if state == .trashed { kept.job.disarmHook(posted: hookJob) }
        if let trashedParent {
            (kept.job.after, kept.job.afterFailed) = ([trashedParent], .run)
            kept.losses.removeAll { $0 == .parents }
        }
        guard var steps else { return kept }
        steps.prepare(&kept.job)
        kept.steps = steps
        kept.losses.removeAll { $0 == .steps || $0 == .checkpoint && !steps.steps.isEmpty }
        return kept
    }
}
