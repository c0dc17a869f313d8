import BoardRules
import CommandSupport
import Jobboard

/// What the commands of a run know about the job's earlier runs, and about the waits of this one.
extension RunFolder {
    /// Before the script starts.
    func noteEarlierRuns(of job: Job, claim: ClaimCredential) throws(CommandFailure) {
        guard !job.stepList.isEmpty else { return }
        let names: [String] = ScriptReplay.stepsToReplay(of: job)
        if !names.isEmpty { try add(names, to: .toReplay) }
        let waits: [String] = ScriptReplay(job, notes: nil).unpassedWaits
        if !waits.isEmpty { try add(waits, to: .unread) }
        if let output = ScriptOutput(claim, steps: job.stepList) { try replace(.output, with: output.saved) }
    }

    /// Whether an earlier run has come further than this one, and has reported its progress and written its log on the way.
    var isReplaying: Bool { !Self.isInStep && has(.toReplay) && !names(in: .toReplay).isSubset(of: passed) }

    /// Also in what outlives a script that has to wait, such as its EXIT trap.
    var dropsProgress: Bool { isReplaying || !Self.isInStep && hasEnding }

    func noteNewWork() { clear(.toReplay) }

    /// `step`: the recorded step that has ended the wait or race which the script calls `name`.
    func note(_ step: JobStep, asWaitNamed name: String) throws(CommandFailure) { try add(["\(name)\t\(step.name)"], to: .waits) }

    /// The recorded names of the steps that have ended such waits, the oldest first.
    func waits(named name: String) -> [String] {
        let prefix = Array("\(name)\t".utf8)
        return lines(of: .waits).filter { $0.utf8.starts(with: prefix) }.map {
            String(decoding: $0.utf8.dropFirst(prefix.count), as: UTF8.self)
        }
    }

    /// The waits for signals whose values the script has not got.
    var unreadWaits: [String] {
        has(.unread) ? names(in: .unread).subtracting(passed).map { String(decoding: $0, as: UTF8.self) }.sorted() : []
    }
}
