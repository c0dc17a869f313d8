import Jobboard

extension JobBoardConformance {
    static let incarnation: [Check] = [
        Check(description: "a job is posted, claimed and consumed") { board in
            let job = try await board.post(NewJob("a", details: ["n": 1])).job
            try expect(try await board.jobCount == 1, "one job after a post")
            try expect(try await board.findOwner(of: job.id) == nil, "no owner before a claim")
            let claimed = try await board.claim(job.id, worker: "w1")
            try expect(claimed.fence != nil && claimed.state == .claimed, "a claimed job with its fence")
            try expect(try claimed.details(as: [String: Int].self) == ["n": 1], "the details as they were posted")
            try expect(try await board.findOwner(of: job.id) == "w1", "the worker that claimed as owner")
            let done = try await board.consume(job.id, worker: "w1")
            try expect(done.state == .complete, "a consumed job that is complete")
            try await empty(board)
        },
        Check(description: "a job that is abandoned can be claimed again, under a larger fence") { board in
            let job = try await board.post(NewJob("a")).job
            let first = try await board.claim(job.id, worker: "w1")
            try await board.abandon(job.id, worker: "w1")
            let second = try await board.claim(job.id, worker: "w2")
            try expect(second.fence ?? 0 > first.fence ?? .max, "a larger fence for the later claim")
            try await board.consume(job.id, worker: "w2")
            try await empty(board)
        },
        Check(description: "jobs are listed and claimed by priority and then posting order") { board in
            var ids: [JobID] = []
            for priority in [JobPriority.normal, .high, .normal] {
                ids.append(try await board.post(NewJob("a", details: 1, priority: priority)).job.id)
            }
            let order = [ids[1], ids[0], ids[2]]
            let first = try await board.claimNextJob(worker: "w1")
            try expect(first?.id == order[0], "the job of high priority first")
            try expect(try await list(board, unclaimedOnly: true) == Array(order.dropFirst()), "the unclaimed jobs in order")
            try expect(try await list(board, unclaimedOnly: false) == order, "all jobs in order")
            try await board.consume(order[0], worker: "w1")
            try await empty(board)
        },
        Check(description: "the same post again posts nothing") { board in
            let job = try NewJob("a", details: "x", id: .random())
            try expect(try await !board.post(job).duplicate, "a first post that is not a duplicate")
            try expect(try await board.post(job).duplicate, "a duplicate for the repeated post")
            try expect(try await board.jobCount == 1, "one job after two posts of it")
            try await empty(board)
        },
        Check(description: "posts and removals are notified, in order") { board in
            let job = try await board.post(NewJob("a")).job
            try await empty(board)
            var seen: [JobNotification] = []
            for try await event in board.events(from: job.position) {
                if let notification = event.notification { seen.append(notification) }
                if seen.count == 2 { break }
            }
            try expect(seen == [.posted(job.id), .removal(job.id)], "a notification of the post and one of the removal")
        },
    ]

    static let refusals: [Check] = [
        Check(description: "only the worker that claimed a job can abandon or consume it") { board in
            let id = try await board.post(NewJob("a")).job.id
            try await expect(.notClaimed) { () throws(JobboardError) in try await board.consume(id, worker: "w1") }
            _ = try await board.claim(id, worker: "w1")
            try await expect(.notOwner) { () throws(JobboardError) in try await board.consume(id, worker: "w2") }
            try await expect(.notOwner) { () throws(JobboardError) in try await board.abandon(id, worker: "w2") }
            try await expect(.unclaimable) { () throws(JobboardError) in _ = try await board.claim(id, worker: "w2") }
            try await board.consume(id, worker: "w1")
            try await empty(board)
        },
        Check(description: "a job that was never posted is not found") { board in
            let id = JobID.random()
            try await expect(.notFound) { () throws(JobboardError) in _ = try await board.claim(id, worker: "w1") }
            try await expect(.notFound) { () throws(JobboardError) in _ = try await board.findOwner(of: id) }
        },
    ]

    static let waiting: [Check] = [
        Check(description: "a claim and a wait on an empty board return nothing when they time out") { board in
            try expect(try await board.claimNextJob(worker: "w1", wait: .milliseconds(50)) == nil, "nothing claimed")
            try expect(try await !board.wait(timeout: .milliseconds(50)), "nothing claimable")
        },
        Check(description: "a claim that waits gets the next job") { board in
            async let claimed = board.claimNextJob(worker: "w1", wait: .seconds(60))
            let id = try await board.post(NewJob("a")).job.id
            try expect(try await claimed?.id == id, "the job that was posted")
            try await board.consume(id, worker: "w1")
            try await empty(board)
        },
        Check(description: "a job whose lease expires goes to another worker") { board in
            let id = try await board.post(NewJob("a")).job.id
            let lost = try await board.claim(id, worker: "w1", lease: .milliseconds(100), board: nil, timeout: nil)
            let again = try await board.claimNextJob(worker: "w2", wait: .seconds(60))
            try expect(again?.id == id && again?.fence ?? 0 > lost.fence ?? .max, "the job under a larger fence")
            try await expect(.notOwner) { () throws(JobboardError) in try await board.consume(id, worker: "w1") }
            try await board.consume(id, worker: "w2")
            try await empty(board)
        },
        Check(description: "a session's claims last as long as the session, and end when it is closed") { board in
            let id = try await board.post(NewJob("a")).job.id
            let session = try await board.openSession(worker: "host", ttl: .seconds(60), timeout: nil)
            let claimed = try await board.claimNext(
                worker: "w1", count: 1, wait: .zero, session: session, priorities: [], name: nil, board: nil, timeout: nil)
            try expect(claimed.map(\.id) == [id] && claimed[0].leaseUntil == nil, "a claim without a lease")
            try await board.sendHeartbeat(of: session, timeout: nil)
            try await board.closeSession(session, timeout: nil)
            let again = try await board.claimNextJob(worker: "w2")
            try expect(again?.id == id && again?.lostClaims == 0, "the job to be claimable again")
            try await expect(.sessionExpired) { () throws(JobboardError) in
                try await board.sendHeartbeat(of: session, timeout: nil)
            }
            try await board.consume(id, worker: "w2")
            try await empty(board)
        },
        Check(description: "a cancelled call ends with the code cancelled") { board in
            let claim = Task { () async -> JobboardError.Code? in
                do throws(JobboardError) { _ = try await board.claimNextJob(worker: "w1", wait: .seconds(3600)) } catch {
                    return error.code
                }
                return nil
            }
            claim.cancel()
            try expect(await claim.value == .cancelled, "the code cancelled")
        },
    ]

    private static func list(_ board: any NotifyingJobBoard, unclaimedOnly: Bool) async throws -> [JobID] {
        var ids: [JobID] = []
        for try await job in board.jobs(unclaimedOnly: unclaimedOnly, ensureFresh: true) { ids.append(job.id) }
        return ids
    }
}
