import BoardState
import Consensus
import PeerProtocol
import Testing
import WireFormat

@testable import NodeEngine

/// The replicator and the planner of node 1, without an engine or files.
@Suite struct ArchiveReplicatorTests {
    private static let voters = [1, 2, 3].map { NodeID($0) }

    private static func inventory(_ readable: Range<UInt64>, synced: Range<UInt64> = 0..<0, isShort: Bool = false)
        -> ArchiveReport.Inventory
    {
        var inventory = ArchiveReport.Inventory(end: 100)
        inventory.readable = RangeSet(readable)
        inventory.synced = RangeSet(synced)
        inventory.isShort = isShort
        inventory.maxBytes = 1 << 20
        inventory.maxAge = 1000
        return inventory
    }

    private struct Node {
        var replicator: ArchiveReplicator
        var context = ArchiveContext(
            now: Moment(monotonic: 1, wall: 1), configuration: Configuration(voters: voters), peers: Array(voters.dropFirst()))
        var effects: [EngineEffect] = []

        init(_ own: ArchiveReport.Inventory = inventory(1..<100)) {
            var settings = EngineSettings(cluster: "test", clientAddresses: [:])
            settings.archiveQueueBytes = 100
            settings.archiveOverflowBytes = 1000
            settings.replica.memoryBytes = 1
            replicator = ArchiveReplicator(id: voters[0], settings, nonce: 1000)
            context.position = 99
            context.recorded = 100
            replicator.tended(PerPart(all: own), ArchiveProgress(), context, into: &effects)
        }

        /// The number of its last report.
        var lastReport: UInt64 {
            let numbers = effects.compactMap { effect -> UInt64? in
                guard case .transfer(_, .archive(let bytes)) = effect,
                    case .report(let report)? = bytes.withUnsafeBytes({ try? ArchiveMessage.decode($0) })
                else { return nil }
                return report.number
            }
            return numbers.last ?? 0
        }

        var notices: [Notice.ArchiveChange] {
            effects.compactMap { if case .notice(.archive(.finished, let change)) = $0 { change } else { nil } }
        }

        mutating func hear(_ inventory: ArchiveReport.Inventory, from peer: Int, echo: UInt64 = 0) {
            var report = ArchiveReport()
            report.inventories = PerPart(all: inventory)
            report.heard = echo
            replicator.take(report, from: voters[peer - 1], context, into: &effects)
        }

        /// Lets time pass, and returns what the next round of upkeep may discard.
        mutating func expendable(
            after milliseconds: UInt64, _ own: ArchiveReport.Inventory, hearing hear: (inout Node) -> Void
        ) throws -> DiscardOrder {
            context.now = Moment(monotonic: context.now.monotonic + milliseconds, wall: 1)
            hear(&self)
            let count = effects.count
            _ = replicator.tick(context, hidden: BoardMachine().hiddenJobs, into: &effects)
            let orders = effects[count...].compactMap { if case .archive(.tend(let orders)) = $0 { orders } else { nil } }
            replicator.stored(PerPart(events: 0, finished: 64), stuck: PerPart(all: 0), into: &effects)
            replicator.tended(PerPart(all: own), ArchiveProgress(), context, into: &effects)
            return try #require(orders.first).expendable.finished
        }

        /// Pages of one position each, which the disk never confirms.
        mutating func submit(_ positions: Range<UInt64>) {
            for position in positions {
                replicator.submit(.store(FinishedPage(positions: position..<position + 1, jobs: [], time: 1)), into: &effects)
            }
        }
    }

    @Test func `waiting pages are dropped only as far as a majority has synced them`() {
        var node = Node()
        node.submit(100..<110)
        node.hear(Self.inventory(1..<110, synced: 1..<110), from: 2)
        node.hear(Self.inventory(1..<110, synced: 1..<100), from: 3)
        #expect(node.notices.isEmpty)
        node.hear(Self.inventory(1..<110, synced: 1..<105), from: 3)
        #expect(node.notices == [.skipped(RangeSet(101..<105))])
    }

    @Test func `pages beyond the ceiling keep the log, until a majority has them`() {
        var node = Node(Self.inventory(1..<100, synced: 1..<100))
        node.submit(100..<130)
        #expect(node.notices == [.overflow])
        let ticket = node.replicator.prepareSnapshot(now: 1, into: &node.effects)
        let written = PerPart(all: RangeSet<UInt64>(1..<116))
        node.replicator.synced(readable: written, synced: written, stuck: PerPart(all: 0), node.context, into: &node.effects)
        #expect(node.replicator.verdict(on: ticket, isOwn: true, node.context) == .wait)
        node.context.now = Moment(monotonic: ticket.deadline, wall: 1)
        #expect(node.replicator.verdict(on: ticket, isOwn: true, node.context) == .skip)
        for peer in [2, 3] { node.hear(Self.inventory(1..<130, synced: 1..<130), from: peer) }
        #expect(node.replicator.verdict(on: ticket, isOwn: true, node.context) == .proceed)
    }

    @Test func `a short node relies only on a peer that had room after it heard of the shortage`() throws {
        let own = Self.inventory(1..<100, isShort: true)
        let roomy = Self.inventory(1..<100, synced: 1..<50)
        var node = Node(own)
        #expect(try node.expendable(after: 500, own) { $0.hear(roomy, from: 2) } == DiscardOrder())
        let allowed = try node.expendable(after: 500, own) { $0.hear(roomy, from: 2, echo: $0.lastReport) }
        #expect(allowed.withRoom == RangeSet(1..<50) && allowed.files.isEmpty, "files go only if a majority has them")
    }

    @Test func `a short node that hears no peer spares its reserve until it has waited, and has a leader`() throws {
        let own = Self.inventory(1..<100, isShort: true)
        var node = Node(own)
        #expect(try node.expendable(after: 500, own) { _ in }.use == .archive)
        #expect(try node.expendable(after: 5000, own) { $0.context.hasLeader = false }.use == .archive)
        #expect(try node.expendable(after: 500, own) { $0.context.hasLeader = true }.use == .neededArchive)
    }

    @Test func `nodes that keep nothing count neither for a majority nor against it`() {
        var behind = Self.inventory(1..<100)
        behind.isBacklogged = true
        var node = Node(ArchiveReport.Inventory(end: 100))
        node.hear(behind, from: 2)
        node.hear(ArchiveReport.Inventory(end: 100), from: 3)
        #expect(node.replicator.refusesWrites)
        node.hear(Self.inventory(1..<100), from: 3)
        #expect(!node.replicator.refusesWrites)
    }

    @Test func `the plan follows retention, but not a majority that is short of space`() throws {
        var planner = ArchivePlanner()
        var plan = ArchivePlan?.none
        func replan(_ inventories: [ArchiveReport.Inventory], at now: UInt64) {
            let survey = ArchiveSurvey(
                configuration: Configuration(voters: Self.voters), plan: plan,
                inventories: Dictionary(uniqueKeysWithValues: zip(Self.voters, inventories)))
            plan = planner.plan(ArchivePlanner.Facts(survey: survey, start: 1), now: now, freshness: 10)
        }
        let short = Self.inventory(80..<100, isShort: true)
        replan(Array(repeating: Self.inventory(1..<100), count: 3), at: 0)
        replan([short, short, Self.inventory(1..<100)], at: 20)
        #expect(plan?.first == 1 && plan?.lost.isEmpty == true)
        var retiring = Self.inventory(30..<100)
        retiring.retired = 30
        replan([short, short, retiring], at: 40)
        #expect(plan?.first == 30)
        for now: UInt64 in [60, 80] { replan([short, short, short], at: now) }
        #expect(plan?.first == 30 && plan?.lost == RangeSet(30..<80))

        // What retention removes is not lost because a short node still has an older file.
        plan = nil
        replan(Array(repeating: Self.inventory(1..<100), count: 3), at: 100)
        let old = Self.inventory(1..<10, isShort: true)
        for now: UInt64 in [120, 140, 160] { replan([old, retiring, retiring], at: now) }
        #expect(plan?.first == 30 && plan?.lost.isEmpty == true)
    }
}
