/// What has become of the requests to a job, and of the signals that came with posts.
extension Explainer {
    /// None for a job that may be ready, since these don't hold it back, and its next run may well deal with them.
    func conversationReasons(of slot: Slot) -> [WaitReason] {
        let job = slots[slot]
        guard job.state != .complete else {
            guard let id = machine.conversations.output(ofEnded: machine.link(to: slot).key)?.successor else { return [] }
            let isTrashed = slots.find(id, on: job.board).map { slots[$0].state } == .trashed
            let text = "job \(id) has taken over the signals that it had not read" + (isTrashed ? ", and is in the trash" : "")
            var reason = WaitReason(.successor, text: text)
            reason.waitsFor = [id]
            return [reason]
        }
        guard job.state != .unclaimed || job.isSuspended, let values = job.workflow?.values else { return [] }
        return [unread(in: values, isTrashed: job.state == .trashed), unanswered(in: values, of: slot)].compactMap(\.self)
    }

    private func unread(in values: JobWorkflow.Values, isTrashed: Bool) -> WaitReason? {
        let signals = values.inbox.filter { !$0.origin.isPlain }
        guard let first = signals.first else { return nil }
        let fate = isTrashed ? "it keeps them in the trash, so restore it once its code reads them" : "no wait has taken them"
        let requests = signals.count { $0.request != nil }
        let text =
            "its inbox has \(Self.count(requests, "request")) and \(Self.count(signals.count - requests, "posted signal")), "
            + "the first named '\(first.name)'; \(fate)"
        var reason = WaitReason(.unreadSignals, text: text)
        reason.name = first.name
        reason.since = first.sentOn
        return reason
    }

    private func unanswered(in values: JobWorkflow.Values, of slot: Slot) -> WaitReason? {
        let board = machine.boardName(of: slot)
        let waits = values.steps.filter { step in
            step.request.flatMap { machine.conversations.requests[RequestKey(board: board, id: $0)] }?.state == .pending
        }
        guard let first = waits.first else { return nil }
        let text = "it has taken \(Self.count(waits.count, "request")) without answering, the first in step '\(first.name)'"
        var reason = WaitReason(.unansweredRequests, text: text)
        reason.name = first.name
        reason.since = first.endedOn
        return reason
    }

    private static func count(_ number: Int, _ noun: String) -> String { "\(number) \(noun)\(number == 1 ? "" : "s")" }
}
