import Jobboard
import JobboardTesting
import Testing

@Suite(.timeLimit(.minutes(10))) struct WordingTests {
    private static let examples: [(String, String)] = [
        ("a job's name has 1 to 255 bytes, not 0", "a job's name must be 1 to 255 bytes, not 0"),
        ("the reason of a pause has at most 256 bytes", "the reason of a pause must be at most 256 bytes"),
        ("job 2 of 3: the details may have 9 bytes, not 10", "job 2 of 3: the details must be at most 9 bytes, not 10"),
        ("the tag a:b is given twice", "duplicate tag a:b"),
        ("fence 7 is not that of the current claim of job j, which is 9", "fence 7 is stale: job j is now claimed with fence 9"),
        ("the key is that of job j", "the key is already used by job j"),
        (
            "the key is that of job j, which is CLAIMED and can't be changed any more",
            "the key belongs to job j, which is CLAIMED and can't be changed"
        ),
        (
            "session 4 owns 10 claims, which is the limit (budget session_claims)",
            "session 4 has reached its limit of 10 claims (budget session_claims)"
        ),
    ]

    @Test(arguments: examples)
    func `a stored message is reworded once, with its values`(stored: String, shown: String) {
        let error = JobboardError(.invalidArgument, stored, outcome: .unknown, owner: "w", fence: 9, reason: .paused)
        var expected = error
        expected.message = shown
        #expect(error.reworded == expected)
        #expect(expected.reworded == expected)
    }

    @Test(arguments: ["", "job", "job 1 of 2: ", "there is no job j", "job j is claimed by one post has at most 5 jobs"])
    func `any other message is unchanged`(message: String) {
        #expect(JobboardError(.notFound, message).reworded.message == message)
    }

    @Test(arguments: ["board x takes no jobs", "100% \u{301}é 👩‍🔧", "nothing to set was given", "job 1 of 2: (budget jobs)"])
    func `a user's text in a message is copied byte for byte`(text: String) {
        let error = JobboardError(.paused, "board b takes no jobs named \(text): \(text)")
        #expect(Array(error.reworded.message.utf8) == Array("board b is paused and accepts no jobs named \(text): \(text)".utf8))
    }

    @Test func `a client of a cluster and the board in memory show the same wording`() async {
        let shown = "a job's name must be 1 to 255 bytes, not 0"
        let local = await #expect(throws: JobboardError.self) { try await InMemoryJobBoard().post(NewJob("")) }
        #expect(local?.message == shown)
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient()
        await cluster.clock.passing {
            let remote = await #expect(throws: JobboardError.self) { try await client.post([NewJob("a"), NewJob("")]) }
            #expect(remote?.message == "job 2 of 2: " + shown)
            await client.close()
        }
    }
}
