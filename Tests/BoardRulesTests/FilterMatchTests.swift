import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct FilterMatchTests {
    private static let names = ["resize", "re", "report", "", "mail"]
    private static let texts = ["connection timeout", "Timeout", "out of memory", "aab", "aaab", "t"]

    private static func job(_ random: inout SeededRandom) -> Job {
        var job = Job(
            id: jobID(random.next()), board: random.pick(["x", "y"]), name: random.pick(names), details: [],
            priority: random.pick(JobPriority.allCases), createdOn: JobTimestamp(milliseconds: Int64(random.below(10))),
            position: UInt64(1 + random.below(10)), state: random.pick(JobState.allCases),
            lastModified: JobTimestamp(milliseconds: 10), owner: random.pick([nil, "w1", "w2"]),
            claims: UInt32(random.below(4)), failures: UInt32(random.below(4)))
        job.changeRare {
            $0.key = random.pick([nil, "k1", "k2"])
            $0.lastFailure = random.chance(20) ? nil : random.pick(texts)
        }
        return job
    }

    /// A random condition, and the same as a plain function.
    private static func term(_ random: inout SeededRandom) -> (JobFilter.Term, (Job) -> Bool) {
        let number = random.below(6)
        switch random.below(12) {
        case 0:
            let states = (0...random.below(3)).map { _ in random.pick(JobState.allCases) }
            return (.state(JobStates(states)), { states.contains($0.state) })
        case 1:
            let priorities = (0...random.below(3)).map { _ in random.pick(JobPriority.allCases) }
            return (.priority(JobPriorities(priorities)), { priorities.contains($0.priority) })
        case 2:
            let board = random.pick(["x", "y"])
            return (.board(board), { $0.board == board })
        case 3:
            let name = random.pick(names)
            return (.name(name), { $0.name == name })
        case 4:
            let name = random.pick(names)
            return (.namePrefix(name), { $0.name.hasPrefix(name) })
        case 5:
            let owner = random.pick(["w1", "w2"])
            return (.owner(owner), { $0.owner == owner })
        case 6: return (.failures(atLeast: UInt64(number)), { $0.failures >= number })
        case 7: return (.claims(atLeast: UInt64(number)), { $0.claims >= number })
        case 8: return (.age(atLeastMilliseconds: UInt64(number)), { 10 - $0.createdOn.milliseconds >= Int64(number) })
        case 9: return (.position(atMost: UInt64(number)), { $0.position <= UInt64(number) })
        case 10:
            let text = random.pick(texts)
            return (.failure(containing: text), { $0.lastFailure?.lowercased().contains(text.lowercased()) ?? false })
        default:
            let key = random.pick(["k1", "k2"])
            return (.key(key), { $0.key == key })
        }
    }

    @Test func `a filter takes the jobs that meet every condition`() {
        var random = SeededRandom(seed: 70)
        var taken = 0
        for _ in 0..<20_000 {
            // A later condition replaces an earlier one about the same field, except for texts of failures.
            var conditions: [(term: JobFilter.Term, holds: (Job) -> Bool)] = []
            for _ in 0...random.below(3) {
                let new = Self.term(&random)
                if new.0.field != .failure { conditions.removeAll { $0.term.field == new.0.field } }
                conditions.append(new)
            }
            let filter = JobFilter(conditions.map(\.term))
            let job = Self.job(&random)
            let matcher = FilterMatcher(filter, now: JobTimestamp(milliseconds: 10))
            let expected = conditions.allSatisfy { $0.holds(job) }
            #expect(matcher.takes(job) == expected, "\(filter): \(job)")
            if expected { taken += 1 }
        }
        #expect(taken > 1000)
    }

    @Test func `a text is found wherever it stands, in any case`() {
        var random = SeededRandom(seed: 71)
        for _ in 0..<5000 {
            let wanted = String((0..<1 + random.below(5)).map { _ in random.pick(["a", "b"]) as Character })
            let text = String((0..<random.below(12)).map { _ in random.pick(["a", "A", "b"]) as Character })
            #expect(TextSearch(wanted).isFound(in: text) == text.lowercased().contains(wanted), "\(wanted) in \(text)")
        }
        #expect(TextSearch("É").isFound(in: "caFÉ") && !TextSearch("é").isFound(in: "É") && !TextSearch("a").isFound(in: nil))
    }

    @Test func `events have fewer fields than jobs`() throws {
        let event = JobEvent(
            position: 5, kind: .failed, time: JobTimestamp(milliseconds: 1), board: "b", job: jobID(1), name: "resize",
            owner: "w",
            failure: "Timeout")
        func takes(_ text: String) throws -> Bool {
            let filter = try JobFilter(text)
            #expect(filter.refusalForEvents == nil)
            return FilterMatcher(filter, now: event.time).takes(event)
        }
        #expect(try takes("state=UNCLAIMED board=b name=resize name^=re owner=w position<=5 failure~timeout"))
        for text in ["state=CLAIMED", "board=c", "name=re", "name^=x", "owner=v", "tag=t", "group=g", "position<=4", "failure~x"]
        {
            #expect(try !takes(text), "\(text)")
        }
        for text in ["finished<1h", "priority=LOW", "failures>=0", "claims>=0", "age>=0s", "key=k"] {
            #expect(try JobFilter(text).refusalForEvents?.message.hasPrefix("'") == true, "\(text)")
        }
    }

    @Test func `an event of a whole board has no state, and a name only if one was paused`() throws {
        let time = JobTimestamp(milliseconds: 1)
        func takes(_ text: String, name: String?) throws -> Bool {
            let event = JobEvent(position: 5, kind: .changed, time: time, board: "b", job: nil, name: name)
            return FilterMatcher(try JobFilter(text), now: time).takes(event)
        }
        #expect(try takes("board=b", name: nil) && takes("name^=re", name: "resize"))
        #expect(try !takes("state=UNCLAIMED", name: nil) && !takes("name^=re", name: nil))
    }

    /// A page of a list is the same as filtering the whole list, however many pages it takes.
    @Test(
        arguments: [
            "state=UNCLAIMED,TRASHED name=odd", "priority=LOW,HIGH", "position<=100 state=COMPLETE", "failures>=1 state=TRASHED",
            "failure~X state=TRASHED",
        ])
    func `a filtered list has the jobs that a plain filter leaves`(text: String) throws {
        var limits = BoardLimits()
        limits.pageScan = 7
        let machine = ListingTests.fixture(limits).machine
        let filter = try JobFilter(text)
        let matcher = FilterMatcher(filter, now: machine.now)
        let all = try ListingTests.walk(machine, JobsQuery(board: "default", states: .all))
        let states = filter.states.isEmpty ? [.unclaimed, .claimed] : filter.states
        let expected = all.filter { states.contains($0.state) && matcher.takes($0) }
        #expect(try ListingTests.walk(machine, JobsQuery(board: "default", filter: filter, limit: 10)) == expected)
        #expect(!expected.isEmpty && expected.count < all.count)
    }

    @Test func `long texts of failures end a page sooner`() throws {
        var limits = BoardLimits()
        limits.pageScan = 100
        var fixture = BoardFixture(limits: limits)
        for number in 0..<10 as Range<UInt64> {
            fixture.post(newJob(number))
            _ = fixture.claim(jobID(number))
            _ = fixture.abandon(jobID(number), failure: String(repeating: "x", count: 10_240))
        }
        let query = JobsQuery(board: "default", filter: try JobFilter("failure~y"))
        let page = try fixture.machine.jobs(query)
        #expect(page.jobs.isEmpty && page.cursor != nil)
        #expect(try ListingTests.walk(fixture.machine, query).isEmpty)
    }

    @Test func `a name that is slow to compare ends a page sooner`() throws {
        var limits = BoardLimits()
        limits.pageScan = 100
        var fixture = BoardFixture(limits: limits)
        for number in 0..<50 as Range<UInt64> { fixture.post(newJob(number)) }
        let plain = try fixture.machine.jobs(JobsQuery(board: "default", name: String(repeating: "x", count: 240)))
        #expect(plain.cursor == nil)
        let query = JobsQuery(board: "default", name: String(repeating: "\u{301}\u{316}", count: 60))
        let page = try fixture.machine.jobs(query)
        #expect(page.cursor != nil)
        #expect(try ListingTests.walk(fixture.machine, query).isEmpty)
    }

    @Test func `texts of failures are told apart by their bytes, as they are searched`() {
        let terms: [JobFilter.Term] = [.failure(containing: "\u{e9}"), .failure(containing: "e\u{301}")]
        #expect(JobFilter(terms + terms).terms.count == 2)
    }

    @Test func `an age counts up to the present time, although nothing was written since`() throws {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        let query = JobsQuery(board: "default", filter: try JobFilter("age>=1h"))
        #expect(try fixture.machine.jobs(query).jobs.isEmpty)
        let later = JobTimestamp(milliseconds: fixture.time + 3_600_000)
        #expect(try fixture.machine.jobs(query, at: later).jobs.count == 1)
    }

    @Test func `a filter that names another board than the list is refused`() throws {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        let filter = try JobFilter("board=other")
        #expect(throws: JobboardError(.invalidArgument, "the filter names board other, but the list is of board default")) {
            try fixture.machine.jobs(JobsQuery(board: "default", filter: filter))
        }
    }
}
