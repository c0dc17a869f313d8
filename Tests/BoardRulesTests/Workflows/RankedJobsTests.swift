import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct RankedJobsTests {
    /// One board's ready jobs of normal priority.
    private struct Line {
        let index = BoardIndex(0)
        var board = Board(name: "default")
        var slots = JobSlots()
        var groups = GroupTable()
        var ready = JobOrder()
        var ranked = RankedJobs()

        mutating func post(_ number: UInt64, rank: UInt8, name: String = "n", in group: GroupIndex? = nil) -> Slot {
            let groupName = group.map { groups[$0].name }
            let slot = slots.add(number, name: name, extras: { $0.group = groupName }, workflow: { $0.rank = rank })
            board.counts.unclaimed += 1
            board.bytes.count(slot, of: slots, 1)
            if rank > 0 { ranked.list(slots[slot], in: slot, isReady: true) }
            if let group {
                groups.assign(job: slot, named: name, to: group)
                groups.move(job: slot, inLineAt: number, isInherited: false, from: nil, to: .unclaimed)
            } else {
                ready.insert(OrderedJob(position: slots[slot].place, slot: slot))
            }
            return slot
        }

        mutating func addGroup(_ policy: GroupPolicy) -> GroupIndex {
            let group = groups.add(Group(name: "g\(groups.count)", board: index, serial: 1))
            groups.setRule(Group.Rule(GroupRule(pattern: "*", policy: policy)), of: group)
            return group
        }

        mutating func limit(jobs: Int? = nil, bytes: Int? = nil) {
            var values = BoardPolicy.Values(position: 1)
            values.settings.maxJobs = jobs
            values.settings.maxBytes = bytes
            board.policy = BoardPolicy(values)
        }

        func next(prefersRanks: Bool = false) -> Slot? {
            var want = ClaimNext(board: "default", who: "w")
            want.prefersRanks = prefersRanks
            guard let first = ready.first?.slot else { return nil }
            return ranked.job(for: want, insteadOf: first, on: board, ready: ready, slots: slots, groups: groups)
        }

        func nextInGroups(minRank: UInt8, name: String? = nil) -> Slot? {
            var want = ClaimNext(board: "default", who: "w", name: name)
            want.minRank = minRank
            return ranked.firstInGroups(for: want, on: index, .normal, policy: nil, slots: slots, groups: groups, most: 100)
        }

        func count(before slot: Slot) -> Int { ranked.count(before: slots[slot], on: board, ready: ready, pages: 100).count }
    }

    @Test func `children rank above their caller, up to the highest rank, and not at all before format 5`() {
        var slots = JobSlots()
        let callers = [0, 1, 5, 63].map { (rank: UInt8) in slots.add(UInt64(rank) + 1, workflow: { $0.rank = rank }) }
        #expect(callers.map { RankedJobs.rankOfChildren(of: slots[$0], format: .newest) } == [2, 2, 6, 63])
        #expect(RankedJobs.rankOfChildren(of: slots[callers[2]], format: .four) == 0)
    }

    @Test func `a job without an earlier rank gets one if it has begun, and a higher one if it is called`() {
        var slots = JobSlots()
        let jobs = [
            slots.add(1), slots.add(2, workflow: { $0.hasWaited = true }),
            slots.add(3, workflow: { $0.caller = JobCaller(JobLink(2), isDetached: false, lead: 0) }),
        ]
        #expect(jobs.map { RankedJobs.plainRank(of: slots[$0], isAwaited: false) } == [0, 1, 2])
        #expect(RankedJobs.plainRank(of: slots[jobs[0]], isAwaited: true) == 2)
    }

    @Test func `a promotion reaches the unfinished jobs in after, and lowers no rank`() {
        var slots = JobSlots()
        let before = [slots.add(1), slots.add(2, workflow: { $0.rank = 9 }), slots.add(3)]
        slots.release(before[2], to: .complete, at: .sample)
        let job = slots.add(4, extras: { $0.after = [1, 2, 3].map { JobExtras.Dependency(id: jobID($0)) } })
        #expect(RankedJobs.jobs(promotedWith: job, to: 3, in: slots) == [job, before[0]])
        slots.release(job, to: .trashed, at: .sample)
        #expect(RankedJobs.jobs(promotedWith: job, to: 3, in: slots).isEmpty)
    }

    @Test func `only jobs that a workflow waits for are counted, and the check recounts them`() throws {
        var line = Line()
        let jobs = [line.post(1, rank: 1), line.post(2, rank: 2), line.post(3, rank: 7)]
        #expect(line.ranked.awaitedJobs(on: line.index) == AwaitedJobs(ready: 2, claimed: 0))
        try line.ranked.check(against: jobs, in: line.slots)
        line.ranked.list(line.slots[jobs[2]], in: jobs[2], isReady: false)
        line.ranked.countClaim(of: line.slots[jobs[2]], 1)
        #expect(line.ranked.awaitedJobs(on: line.index) == AwaitedJobs(ready: 1, claimed: 1))
        #expect(line.ranked.awaitedJobs(on: BoardIndex(1)) == AwaitedJobs())
        #expect(throws: BrokenInvariant.self) { try line.ranked.check(against: jobs, in: line.slots) }
    }

    @Test func `the oldest job goes first unless the leader prefers ranks or the quota may get full`() {
        var line = Line()
        let jobs = [line.post(1, rank: 0), line.post(2, rank: 1), line.post(3, rank: 2)]
        #expect(line.next() == jobs[0] && jobs.map(line.count) == [0, 1, 2])
        #expect(line.next(prefersRanks: true) == jobs[2])
        // Three jobs, of which the awaited one counts three times.
        line.limit(jobs: 6)
        #expect(line.next() == jobs[0])
        line.limit(jobs: 5)
        #expect(line.next() == jobs[2] && jobs.map(line.count) == [2, 1, 0])
        let tripled = line.board.bytes.all + 2 * line.board.bytes.ranked
        line.limit(bytes: tripled + 1)
        #expect(line.next() == jobs[0])
        line.limit(bytes: tripled)
        #expect(line.next() == jobs[2])
    }

    @Test func `a claim with a least rank gets the highest fitting job of an open group`() {
        var line = Line()
        let open = line.addGroup(GroupPolicy())
        let closed = line.addGroup(GroupPolicy(running: 0))
        let low = line.post(1, rank: 1, name: "a", in: open)
        let high = line.post(2, rank: 2, name: "b", in: open)
        _ = line.post(3, rank: 9, in: closed)
        #expect(line.nextInGroups(minRank: 1) == high && line.nextInGroups(minRank: 1, name: "a") == low)
        #expect(line.nextInGroups(minRank: 2, name: "a") == nil)
    }

    @Test func `in a fifo group the job ahead of a ranked one goes first`() {
        var line = Line()
        let group = line.addGroup(GroupPolicy(order: .fifo))
        let ahead = line.post(1, rank: 0, in: group)
        #expect(line.nextInGroups(minRank: 2) == nil)
        _ = line.post(2, rank: 2, in: group)
        #expect(line.nextInGroups(minRank: 2) == ahead)
    }
}
