import BoardRules
import BoardState
import Primitives

/// Signals that come with a post or want an answer, and successors.
extension Model {
    /// The name of every job that these tests post with a signal.
    static let chatName = "chat"

    struct Signal {
        var name: String
        var value: [UInt8]
        var request: String?
        var post: NewJob?
        var hasStartedJob = false
    }

    final class Request {
        let key: RequestKey
        /// Its recipient, name and value.
        let content: [String]
        var item: Item
        var state = RequestStatus.State.pending
        var value: [UInt8] = []
        var closedAt = 0
        var closedOn: Int64 = 0

        init(_ key: RequestKey, content: [String], to item: Item) {
            self.key = key
            self.content = content
            self.item = item
        }

        var bytes: Int { StateCost.request + key.board.utf8.count + key.id.utf8.count + value.count }
    }

    private var closedRequests: [Request] { requests.filter { $0.state != .pending } }

    private func request(_ id: String?, on board: String) -> Request? {
        requests.first { $0.key.id == id && $0.key.board == board }
    }

    func send(_ want: SignalRequest) throws -> [Answer]? {
        let board = board(want.board)
        let recipient =
            switch want.recipient {
            case .existing(.job(let id)): "\(id)"
            case .existing(.key(let key)): key
            case .post(let job): job.key ?? job.name
            }
        let content = [recipient, want.name, "\(want.value)"]
        // These tests have no archive, so a request outlasts its job only for a minute.
        if let earlier = request(want.request, on: want.board), earlier.item.goneAs == nil || now - earlier.closedOn < 60_000 {
            try require(earlier.content == content, else: .duplicate, by: .otherRequest)
            note(.repeatedRequest)
            let item = earlier.item
            return want.post.map { _ in [Answer(id: item.id, state: item.state, isDuplicate: true, isGone: item.goneAs != nil)] }
        }
        var signal = Signal(name: want.name, value: want.value, request: want.request, post: want.post)
        let item: Item
        switch want.recipient {
        case .existing(let target): item = try find(target, on: want.board)
        case .post(let job):
            let step = try plan([job], on: board)[0]
            item = step.item
            try require(item.goneAs == nil, else: .duplicate)
            signal.hasStartedJob = step.action == .insert
            note(signal.hasStartedJob ? .startedBySignal : .postToKeyHolder)
            guard signal.hasStartedJob else { break }
            try require(!board.stops(.posts, job.name), else: .paused)
            _ = carryOut(step)
            item.run.seventh.startingSignals = 1
        }
        try admit(signal, to: item)
        if let key = want.request.map({ RequestKey(board: want.board, id: $0) }) {
            requests = requests.filter { $0.key != key } + [Request(key, content: content, to: item)]
        }
        deliver(signal, to: item)
        return want.post.map { _ in [Answer(id: item.id, state: item.state, isDuplicate: !signal.hasStartedJob)] }
    }

    // MARK: Answers

    func close(_ id: String?, of item: Item, as state: RequestStatus.State, _ value: [UInt8] = []) {
        guard let request = request(id, on: item.board.name), request.item === item, request.state == .pending else { return }
        note(state == .answered ? .answered : state == .refused ? .refusedRequest : .unanswered)
        request.state = state
        request.value = value
        request.closedAt = nextSerial()
        request.closedOn = now
        while closedRequests.reduce(0, { $0 + $1.bytes }) > limits.answersBytes {
            note(.answerForgotten)
            let loser = Self.loser(among: closedRequests) { ($0.key.board, $0.bytes, $0.closedAt) }
            requests.removeAll { $0 === loser }
        }
    }

    func closeRequests(_ signals: [Signal], of item: Item) {
        for signal in signals { close(signal.request, of: item, as: .unanswered) }
    }

    /// A purge covers the earlier runs of the job's id, too.
    func deleteConversations(of item: Item) {
        note(.outputPurged, if: output(of: item) != nil)
        note(.requestPurged, if: requests.contains { $0.item === item })
        outputs.removeAll { $0.item.id == item.id && $0.board == item.board.name }
        requests.removeAll { $0.item.id == item.id && $0.key.board == item.board.name }
    }

    // MARK: Unread signals

    /// The waits among these steps that have taken a signal, the earliest first.
    func waits(_ names: [String], of item: Item) -> [Entry] {
        item.run.entries.filter { names.contains($0.name) && $0.taken != nil }.sorted { $0.order < $1.order }
    }

    /// These tests have no races in such a job.
    func returnSignals(_ unread: [String], of item: Item) throws {
        let taken = waits(unread, of: item)
        try require(item.run.entries.count + item.run.inbox.count <= limits.steps || taken.isEmpty, else: .tooLarge)
        note(.signalsReturned, if: !taken.isEmpty)
        item.run.inbox = taken.compactMap(\.taken) + item.run.inbox
        for entry in taken + item.run.pending.filter({ $0.kind == .signal }) {
            entry.state = .reopened
            entry.order = 0
            entry.value = []
            entry.taken = nil
        }
    }

    /// `old`: the consumed job's workflow. All posts with one key are the same in these tests.
    func passOnSignals(of old: Run, from ended: Item) -> Item? {
        let signals = old.inbox.filter { $0.post != nil }
        guard var job = signals.first?.post else { return nil }
        let holder = job.key.flatMap { self.holder(of: $0, on: ended.board) }
        if let holder, holder.isOnBoard, holder.goneAs == nil, fits(job, holder), hasRoom(for: signals.count, in: holder) {
            note(.takenOver)
            transfer(signals, to: holder, startsIt: false)
            return holder
        }
        let isFutile = old.seventh.startingSignals > 0 && signals.count(where: \.hasStartedJob) == old.seventh.startingSignals
        note(isFutile ? .futileSuccessor : .successor)
        let later = observed.drop { $0.kind != .consumed || $0.job != ended.id || $0.board != ended.board.name }
        job.id = later.first { $0.kind == .posted && $0.name == job.name && $0.job?.high != 0 }?.job ?? jobID(.max)
        if holder != nil { job.key = nil }
        if isFutile { job.onTrash = nil }
        let item = Item(job, on: ended.board, at: now)
        _ = carryOut(Step(action: .insert, item: item, job: job))
        item.run.seventh.startingSignals = signals.count
        transfer(signals, to: item, startsIt: true)
        if isFutile {
            trash(item, because: "job \(ended.id) was started for the signal '\(signals[0].name)', and ended without reading it")
        }
        return item
    }

    private func transfer(_ signals: [Signal], to item: Item, startsIt: Bool) {
        for var signal in signals {
            signal.hasStartedJob = startsIt
            if let request = request(signal.request, on: item.board.name), request.state == .pending {
                note(.requestMoved)
                request.item = item
            }
            deliver(signal, to: item)
        }
    }

    // MARK: Comparison

    func conversationReasons(of item: Item) -> [WaitReason.Kind] {
        guard item.run.wait != nil else { return [] }
        let hasUnread = item.run.inbox.contains { $0.request != nil || $0.post != nil }
        let owesAnswer = item.run.entries.contains { request($0.taken?.request, on: item.board.name)?.state == .pending }
        return (hasUnread ? [.unreadSignals] : []) + (owesAnswer ? [.unansweredRequests] : [])
    }

    /// What has left memory counts by its size; `OutputTests` and `RequestTests` read it.
    func compareConversations(with machine: BoardMachine) throws {
        let bytes = [outputs.reduce(0) { $0 + $1.bytes }, closedRequests.reduce(0) { $0 + $1.bytes }]
        try ModelDifference.check(
            "the sizes of output and answers", [machine.outputBytes, machine.conversationBytes - machine.outputBytes], bytes)
        for request in requests where request.item.goneAs == nil {
            let state = request.state == .pending && request.item.state == .trashed ? .trashed : request.state
            note(.requestInTrash, if: state == .trashed)
            try ModelDifference.check(
                "request \(request.key.id)", try? machine.status(of: request.key, at: machine.now),
                RequestStatus(state, job: request.item.id, value: request.value))
        }
    }
}
