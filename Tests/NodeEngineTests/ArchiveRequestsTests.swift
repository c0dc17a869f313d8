import BoardState
import Consensus
import Testing
import WireFormat

@testable import NodeEngine

/// The requests that wait for a node's journal, without an engine or files.
@Suite struct ArchiveRequestsTests {
    private static let job = JobID(high: 9, low: 1)

    private static func client(_ request: UInt64) -> ClientReference { ClientReference(connection: 1, request: request) }

    private static func event(_ position: UInt64, previous: UInt64?) -> JobEvent {
        JobEvent(
            position: position, kind: .posted, time: .init(milliseconds: 0), board: "b", job: job, name: nil, previous: previous)
    }

    /// Its files have the positions before 100. Two reads may run, and four requests may wait.
    private struct Node {
        var requests: ArchiveRequests
        var context: ArchiveReadContext

        init(lost: Range<UInt64> = 0..<0) {
            var settings = EngineSettings(cluster: "test", clientAddresses: [:])
            settings.journalReads = 2
            settings.journalHistories = 4
            requests = ArchiveRequests(settings)
            var history = RecentEvents(capacity: 10, nextPosition: 100)
            history.beginRecording(at: 100)
            let state = AppliedState(machine: BoardMachine(), recentEvents: history, index: 0)
            context = ArchiveReadContext(state: state, time: .init(milliseconds: 0), now: 1000)
            var plan = ArchivePlan()
            plan.lost = RangeSet(lost)
            context.plans = PerPart(all: plan)
            context.connections.opened(1)
        }

        /// A backup's request for the events from this position on, which also numbers the request.
        mutating func backUp(from position: UInt64) -> [String] {
            words(requests.startBackup(of: .events, in: position..<100, client(position), context))
        }

        mutating func startReads() -> [String] {
            var actions: [ArchiveAction] = []
            while requests.canStartRead { actions += requests.startRead(context) }
            return words(actions)
        }

        mutating func answer(_ number: UInt64, with answer: ArchiveAnswer) -> [String] {
            words(requests.take(answer, toRead: number, context))
        }

        mutating func peersAnswer(_ number: UInt64, with answer: ArchiveAnswer) -> [String] {
            words(requests.take(answer, for: .overdue(number), context))
        }

        mutating func hedge() -> [String] { words(requests.hedgeRunningReads(context)) }

        mutating func divert() -> [String]? { requests.divertRead(context).map(words) }

        mutating func hear(_ number: UInt64) -> [String] {
            words(requests.add(.copy(.events, 1..<100), number: number, from: NodeID(2)))
        }

        mutating func askForHistory() -> [String] {
            words(requests.startHistory(HistoryQuery(board: "b", job: job, limit: 10), client(1), context))
        }

        mutating func find() -> [String] {
            let search = FinishedSearch(board: "b", keys: [.job(.init(id: job))])
            return words(requests.find(search, for: .job, client(1), context))
        }

        private func words(_ actions: [ArchiveAction]) -> [String] {
            actions.compactMap { action -> String? in
                switch action {
                case .read(let number, let question): "read \(number) at \(question.start.position)"
                case .askPeers(let question, _): "ask peers at \(question.start.position)"
                case .answerPeer(_, let number, let answer): "answer peer's \(number): \(answer)"
                case .reply(.failed(let error), let client), .fail(let client, let error):
                    "fail \(client.request): \(error.reason?.rawValue ?? error.code.rawValue)"
                case .reply(_, let client): "reply to \(client.request)"
                case .history(let page, _): "history \(page.events.map(\.position))" + (page.mayBeOutdated ? ", outdated" : "")
                case .overloaded(let client, _): "refuse \(client.request)"
                case .examined: nil
                default: "\(action)"
                }
            }
        }
    }

    @Test func `a few reads run, the others wait in order, and a full queue refuses`() {
        var node = Node()
        for position in 1...4 as ClosedRange<UInt64> { #expect(node.backUp(from: position) == []) }
        #expect(node.startReads() == ["read 1 at 1", "read 2 at 2"])
        #expect(node.backUp(from: 5) == ["refuse 5"])
        #expect(node.answer(2, with: .blocks([1])) == ["reply to 2"])
        #expect(node.startReads() == ["read 3 at 3"])
        #expect(node.backUp(from: 6) == [])
    }

    @Test func `nothing is read for a client that has gone`() {
        var node = Node()
        #expect(node.backUp(from: 1) + node.askForHistory() == [])
        node.context.connections.closed(1)
        #expect(node.startReads() == [])
        #expect(node.requests.historyCount == 0)
    }

    @Test func `peers get half of the queue, and their questions are not passed on`() {
        var node = Node()
        #expect(node.hear(7) + node.hear(8) + node.hear(9) == ["answer peer's 9: unavailable"])
        #expect(node.startReads().count == 2)
        #expect(node.answer(1, with: .missing) == ["answer peer's 7: missing"])
    }

    @Test func `the peers are asked for a hole only while the cluster keeps its positions`() {
        var node = Node()
        #expect(node.backUp(from: 10) + node.backUp(from: 60) + node.startReads() == ["read 1 at 10", "read 2 at 60"])
        node.context.plans.events?.begin(at: 50)
        #expect(node.answer(1, with: .missing) == ["fail 10: archive"])
        #expect(node.answer(2, with: .missing) == ["ask peers at 60"])
    }

    @Test func `an overdue read goes to the peers too, and only the first answer counts`() {
        var node = Node()
        _ = node.backUp(from: 1) + node.backUp(from: 2) + node.startReads()
        #expect(!node.requests.isOverdue(now: 1250) && node.requests.isOverdue(now: 1251))
        #expect(node.hedge() == ["ask peers at 1", "ask peers at 2"])
        #expect(node.hedge() == [])
        #expect(node.peersAnswer(1, with: .blocks([1])) + node.answer(1, with: .blocks([1])) == ["reply to 1"])
        #expect(node.answer(2, with: .blocks([1])) + node.peersAnswer(2, with: .blocks([1])) == ["reply to 2"])
        #expect(node.requests.historyCount == 0)
    }

    @Test func `a request that the peers can't take waits for the late disk, and ends the diversion until the next turn`() {
        var node = Node()
        for position in 1...4 as ClosedRange<UInt64> { _ = node.backUp(from: position) }
        _ = node.startReads() + node.hedge()
        #expect(node.divert() == ["ask peers at 3"])
        #expect(node.peersAnswer(3, with: .unavailable) == [])
        #expect(node.divert() == nil)
        _ = node.hedge()
        #expect(node.divert() == ["ask peers at 4"])
        #expect(node.answer(1, with: .blocks([1])) + node.startReads() == ["reply to 1", "read 5 at 3"])
    }

    @Test func `a history searches around lost events, follows the chain, and says that it may be outdated`() {
        var node = Node(lost: 40..<60)
        #expect(node.askForHistory() + node.startReads() == ["read 1 at 99"])
        #expect(node.answer(1, with: .unfinished(before: 60)) + node.startReads() == ["read 2 at 39"])
        #expect(node.answer(2, with: .events([Self.event(30, previous: 20)], next: 20)) + node.startReads() == ["read 3 at 20"])
        #expect(node.answer(3, with: .events([Self.event(20, previous: nil)], next: 0)) == ["history [20, 30], outdated"])
    }

    @Test(arguments: [false, true]) func `a job that is not found counts as forgotten if a part is lost`(isLost: Bool) {
        var node = Node(lost: isLost ? 40..<60 : 0..<0)
        #expect(node.find() + node.startReads() == [isLost ? "fail 1: forgotten" : "fail 1: not_found"])
    }

    @Test func `a node without an archive answers at once`() {
        var node = Node()
        node.context.plans = PerPart(all: nil)
        #expect(node.find() == ["fail 1: not_found"])
        #expect(!node.requests.canStartRead)
    }
}
