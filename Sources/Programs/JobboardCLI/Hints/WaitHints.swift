import BoardRules
import CommandSupport
import Jobboard

/// Says what holds jobs back, and names the command that ends it.
enum WaitHints {
    /// Nil unless a pause stops this flow for jobs of this name.
    static func wayToResume(_ flow: BoardFlow, of name: String?, _ client: JobboardClient) async -> String? {
        guard let status = try? await client.boardStatusOrEmpty() else { return nil }
        let pauses: [BoardPause] = status.pauses.filter { $0.flow.contains(flow) && ($0.name == nil || $0.name == name) }
        let commands: [String] = pauses.map { pause in
            var words = ["board", "resume", flow == .posts ? "--in" : "--out"]
            if let name = pause.name { words.append("--name=\(name)") }
            return Suggestion.command(words, board: client.board)
        }
        return commands.isEmpty ? nil : "to resume: " + commands.joined(separator: " && ")
    }

    /// The end of the error of a claim that got nothing; empty if no job is held back.
    static func afterEmptyClaim(by worker: String, name: String?, priorities: [JobPriority], _ client: JobboardClient) async
        -> String
    {
        let found = try? await client.explainClaim(
            worker: worker, priorities: JobPriorities(priorities), name: name, timeout: .seconds(1))
        let routine: [WaitReason.Kind] = [.noJobs, .claimed, .otherJobs]
        guard let reason = found?.reasons.first(where: { !routine.contains($0.kind) }) else { return "" }
        let cause = "; " + ExplanationText.reason(reason, .now)
        if reason.kind == .paused, let way = await wayToResume(.claims, of: name, client) { return "\(cause); \(way)" }
        // The delayed jobs that were counted may have any name and priority.
        if reason.kind == .delayed, name == nil, priorities.isEmpty {
            return "\(cause); to end all delays: " + Suggestion.command(["bulk", "set", "--all", "--now"], board: client.board)
        }
        var words = ["explain-claim", "--who=\(worker)"]
        if let name { words.append("--name=\(name)") }
        for priority in priorities { words += ["--priority", priority.name] }
        return "\(cause); for all reasons: " + Suggestion.command(words, board: client.board)
    }

    /// Nil unless the job can't run without an operator's help.
    static func obstacle(to job: Job, _ client: JobboardClient) async -> String? {
        let found = try? await client.explain(job.id, timeout: .seconds(1))
        guard let reason = found?.reasons.first(where: { isLasting($0) }) else { return nil }
        var way = "for all reasons: \(job.command("explain"))"
        if reason.kind == .paused, let resuming = await wayToResume(.claims, of: job.name, client) { way = resuming }
        return "job \(job.id) can't run; \(ExplanationText.reason(reason, .now)); \(way)"
    }

    private static func isLasting(_ reason: WaitReason) -> Bool {
        switch reason.kind {
        case .paused, .groupPaused: reason.until == nil
        case .groupLimit, .sharedLimit: reason.jobs == 0
        case .after: reason.text != nil && reason.jobs == 0
        case .cycle, .detailsLost: true
        default: false
        }
    }
}
