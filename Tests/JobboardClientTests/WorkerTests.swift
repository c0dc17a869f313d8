import JobboardClient
import Logging
import ServiceLifecycle
import Testing

@Suite(.timeLimit(.minutes(5))) struct WorkerTests {
    private struct Broken: Error {}

    private let options: Worker.Options = {
        var options = Worker.Options()
        options.lease = long
        return options
    }()

    @Test func `a worker takes the jobs that its options select, and consumes them`() async throws {
        try await JobboardClient.inMemory { client in
            var options = options
            (options.board, options.name, options.priorities) = ("mail", "send", [.low])
            let others = [
                try await client.postOne("send", priority: .low), try await client.postOne("send", board: "mail"),
                try await client.postOne("print", priority: .low, board: "mail"),
            ]
            let id = try await client.postOne("send", priority: .low, board: "mail")
            let next = NewJob(name: "notify")
            let worker = Worker(client: client, who: "ann", options: options) { job, claim in
                #expect(claim.job == id && claim.who == "ann" && claim.fence == job.fence && claim.board == "mail")
                _ = try await client.extend(claim.job, who: claim.who, fence: claim.fence)
                return .consume(result: job.details, followUps: [next])
            }
            let working = Task { try await worker.run() }
            #expect(try await client.waitForEnd(of: id, upTo: long).result == Array("[1]".utf8))
            working.cancel()
            try await working.value
            for other in others + [next.id] { #expect(try await client.job(other).claims == 0) }
        }
    }

    @Test func `an abandon and an error give the job back`() async throws {
        try await JobboardClient.inMemory { client in
            var new = NewJob(name: "resize")
            new.maxFailures = 2
            let id = try await client.post(new).job.id
            let worker = Worker(client: client, who: "ann", options: options) { job, _ in
                switch job.claims {
                case 1: return .abandon()
                case 2: return .abandon(delay: .milliseconds(7), failure: "busy")
                default:
                    #expect(job.lastFailure == "busy")
                    throw Broken()
                }
            }
            let working = Task { try await worker.run() }
            let job = try await client.waitForEnd(of: id, upTo: long)
            #expect(job.state == .trashed && job.claims == 3 && job.failures == 2 && job.lastFailure == "Broken()")
            working.cancel()
            try await working.value
        }
    }

    @Test(arguments: [(Duration.milliseconds(100), Duration.seconds(1)), (long * 7, long)])
    func `a lease and a concurrency outside the limits of a session still work`(lease: Duration, ttl: Duration) async throws {
        try await JobboardClient.inMemory { client in
            var options = options
            (options.lease, options.concurrency) = (lease, 5000)
            _ = try await client.postOne()
            let (seen, see) = AsyncStream.makeStream(of: Duration.self)
            let worker = Worker(client: client, who: "ann", options: options) { _, _ in
                guard let session = try await client.sessions().first else { return .abandon() }
                see.yield(session.ttl)
                return .consume()
            }
            let working = Task {
                defer { see.finish() }
                try await worker.run()
            }
            #expect(await seen.first { _ in true } == ttl)
            working.cancel()
            try await working.value
        }
    }

    @Test(arguments: [Worker.Shutdown.cancel, .finish(within: .milliseconds(1))])
    func `a graceful shutdown gives unfinished jobs back`(shutdown: Worker.Shutdown) async throws {
        try await JobboardClient.inMemory { client in
            var options = options
            (options.shutdown, options.concurrency) = (shutdown, 2)
            let ids = [try await client.postOne(), try await client.postOne()]
            let (started, start) = AsyncStream.makeStream(of: Void.self)
            let worker = Worker(client: client, who: "ann", options: options) { _, claim in
                start.yield()
                _ = try await client.waitForEnd(of: claim.job, upTo: long)
                return .consume()
            }
            let services = ServiceGroup(services: [worker], logger: Logger(label: "test"))
            let running = Task { try await services.run() }
            for await _ in started.prefix(2) {}
            await services.triggerGracefulShutdown()
            try await running.value
            for id in ids {
                let job = try await client.job(id)
                #expect(job.state == .unclaimed && job.claims == 1 && job.failures == 0)
            }
        }
    }
}
