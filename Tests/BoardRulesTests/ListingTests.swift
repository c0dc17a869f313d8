import BoardState
import Testing

@Suite struct ListingTests {
    /// The jobs of all pages of a listing.
    static func walk(_ machine: BoardMachine, _ query: JobsQuery) throws -> [Job] {
        var query = query
        var jobs: [Job] = []
        for _ in 0..<100_000 {
            let page = try machine.jobs(query)
            #expect(page.jobs.count <= Int(query.limit) && page.position == machine.lastPosition)
            jobs += page.jobs
            guard let cursor = page.cursor else { return jobs }
            query.cursor = JobsQuery.Cursor(text: cursor.text)
        }
        Issue.record("the cursor never ends")
        return jobs
    }

    /// 200 jobs of all priorities. Of every five, one is claimed, one complete and one in the trash.
    static func fixture(_ limits: BoardLimits = BoardLimits()) -> BoardFixture {
        var fixture = BoardFixture(limits: limits)
        for number in 0..<200 as Range<UInt64> {
            fixture.post(
                newJob(number, number % 2 == 0 ? "even" : "odd") {
                    $0.priority = JobPriority.allCases[Int(number * 7 % 5)]
                    $0.maxFailures = 1
                })
        }
        for number in (0..<200 as Range<UInt64>).reversed() where number % 5 > 1 {
            _ = fixture.claim(jobID(number * 37 % 200))
            if number % 5 == 3 { _ = fixture.consume(jobID(number * 37 % 200)) }
            if number % 5 == 4 { _ = fixture.abandon(jobID(number * 37 % 200), failure: "x") }
        }
        return fixture
    }

    @Test(arguments: [1, 3, 7, 10_000] as [Int])
    func `a walk with the cursor meets every job once, in order`(limit: Int) throws {
        let machine = Self.fixture().machine
        InvariantChecker(machine).checkOrStop()
        let all = try Self.walk(machine, JobsQuery(board: "default", states: .all, limit: limit))
        #expect(all.count == 200 && Set(all.map(\.id)).count == 200)
        #expect(
            all.map { [UInt64($0.priority.rawValue), $0.position] }
                == all.map { [UInt64($0.priority.rawValue), $0.position] }.sorted { $0.lexicographicallyPrecedes($1) })
        for state in JobState.allCases {
            let some = try Self.walk(machine, JobsQuery(board: "default", states: [state], limit: limit))
            #expect(some == all.filter { $0.state == state } && some.count == machine.count(board: "default", state: state))
        }
        let live = try Self.walk(machine, JobsQuery(board: "default", limit: limit))
        #expect(live == all.filter { $0.state == .unclaimed || $0.state == .claimed })
        let mine = try Self.walk(machine, JobsQuery(board: "default", owner: "w1", name: "odd", limit: limit))
        #expect(mine == live.filter { $0.owner == "w1" && $0.name == "odd" } && !mine.isEmpty)
        let done = try Self.walk(machine, JobsQuery(board: "default", states: [.complete], owner: "w1", limit: limit))
        #expect(done == all.filter { $0.state == .complete && $0.owner == "w1" }, "whichever worker consumed them")
    }

    @Test func `a page looks at a bounded number of jobs and says where to go on`() throws {
        var limits = BoardLimits()
        limits.pageScan = 3
        let machine = Self.fixture(limits).machine
        let page = try machine.jobs(JobsQuery(board: "default", owner: "unknown"))
        #expect(page.jobs.isEmpty && page.cursor != nil)
        let all = try Self.walk(machine, JobsQuery(board: "default", states: .all))
        #expect(all.count == 200)
    }

    /// The node answers nothing else while it builds a page, so the page ends after the job that reaches the size limit.
    @Test func `a page ends when its jobs reach the bytes of a page`() throws {
        var limits = BoardLimits()
        limits.pageBytes = 1000
        var fixture = BoardFixture(limits: limits)
        for number in 0..<10 as Range<UInt64> {
            fixture.post(newJob(number) { $0.details = Array(repeating: UInt8(ascii: "1"), count: 300) })
        }
        let page = try fixture.machine.jobs(JobsQuery(board: "default"))
        #expect((1...3).contains(page.jobs.count) && page.cursor != nil)
        #expect(try Self.walk(fixture.machine, JobsQuery(board: "default")).count == 10)
    }

    @Test func `the last page has no cursor, even when it is full`() throws {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2))
        let page = try fixture.machine.jobs(JobsQuery(board: "default", limit: 2))
        #expect(page.jobs.count == 2 && page.cursor == nil)
        #expect(try fixture.machine.jobs(JobsQuery(board: "default", limit: 1)).cursor != nil)
    }

    @Test func `bad limits are refused, and an unknown board is empty`() throws {
        let machine = BoardFixture().machine
        for limit in [0, 10_001] as [Int] {
            #expect(throws: JobboardError.self) { try machine.jobs(JobsQuery(board: "b", limit: limit)) }
        }
        #expect(try machine.jobs(JobsQuery(board: "b")) == JobsPage(jobs: [], cursor: nil, position: 0))
        #expect(machine.count(board: "b", state: nil) == 0 && machine.totals(state: .complete) == 0 && machine.boardNames == [])
    }

    @Test func `a cursor goes with the filter of its page only`() throws {
        let machine = Self.fixture().machine
        let query = JobsQuery(board: "default", states: [.unclaimed], name: "odd", limit: 3)
        let cursor = try #require(try machine.jobs(query).cursor)
        func refusal(_ query: JobsQuery, _ text: String) -> String? {
            var query = query
            query.cursor = JobsQuery.Cursor(text: text)
            do throws(JobboardError) {
                _ = try machine.jobs(query)
                return nil
            } catch {
                return error.code == .invalidArgument ? error.message : "\(error)"
            }
        }
        #expect(refusal(query, cursor.text) == nil)
        #expect(refusal(JobsQuery(board: "default", states: [.unclaimed], name: "odd", limit: 7), cursor.text) == nil)
        let others = [
            JobsQuery(board: "other", states: [.unclaimed], name: "odd"), JobsQuery(board: "default", name: "odd"),
            JobsQuery(board: "default", states: [.unclaimed]),
            JobsQuery(board: "default", states: [.unclaimed], owner: "w1", name: "odd"),
        ]
        for other in others { #expect(refusal(other, cursor.text) == "the cursor belongs to another filter") }
        let wrong = [
            "", "1", "x", "2" + cursor.text.dropFirst(), cursor.text + "g", cursor.text + "0000000000000000", "1é" + cursor.text,
        ]
        for text in wrong { #expect(refusal(query, text) == "the cursor is not one that a page gave") }
        // Beyond the last job there is nothing.
        var beyond = query
        beyond.cursor = JobsQuery.Cursor(text: cursor.text.prefix(9) + "4" + String(repeating: "f", count: 16))
        #expect(try machine.jobs(beyond).jobs.isEmpty)
    }

    @Test func `a listing of the newest meets each job once, although priorities change between its pages`() throws {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2), newJob(3))
        var query = JobsQuery(board: "default", limit: 1)
        query.isNewestFirst = true
        query.cursor = try fixture.machine.jobs(query).cursor
        for (number, priority) in [(3, JobPriority.low), (1, .high)] as [(UInt64, JobPriority)] {
            var changes = JobChanges()
            changes.priority = priority
            #expect(fixture.run(.set(board: "default", job: jobID(number), changes)).error == nil)
        }
        #expect(try Self.walk(fixture.machine, query).map(\.id.low) == [2, 1])
    }
}
