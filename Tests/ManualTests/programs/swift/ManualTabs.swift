import Jobboard

/// The manual's Swift tabs. test_tabs.py explains the markers. Arguments: a node's address, and `work` or `post`.
@main
struct ManualTabs {
    struct Order: Codable { var id: Int }
    struct Album: Codable { var files: [String] }
    // tab worker
    struct Image: Codable { var file: String }

    // end

    static func main() async throws {
        let node = try JobboardClient.Endpoint(parsing: CommandLine.arguments[1])
        try await withJobboardClient(JobboardClient.Configuration(endpoints: [node])) { client in
            if CommandLine.arguments[2] == "work" { return try await work(client) }
            try await postWithOptions(Image(file: "cat.png"), client)
            // tab post
            let image = Image(file: "cat.png")
            let job = try await client.post("resize", details: image).job
            let finished = try await client.finishedJob(job.id, within: .seconds(60))
            print(try finished?.result(as: String.self) ?? "no result")
            // tab after
            try await client.post("resize", details: image) { $0.after = [job.id] }
            // end
        }
    }

    static func charge(_ id: Int) -> String { "receipt-\(id)" }

    static func insertAll(_ texts: [String]) -> [Int] { Array(texts.indices) }

    static func work(_ client: JobboardClient) async throws {
        // tab worker
        let worker = JobboardWorker(board: client, name: "w1")
        worker.register("resize", Image.self) { image, _ in "small-\(image.file)" }
        // tab batch
        worker.register("index", String.self, batch: 500) { texts, _ in insertAll(texts) }
        // tab steps
        worker.register("order", Order.self) { order, context in
            _ = try await context.step("charge") { charge(order.id) }
            let approver = try await context.waitFor("approval", as: String.self, timeout: .seconds(3 * 86_400))
            try await context.sleep("cool-off", for: .seconds(1))
            return approver
        }
        // tab children
        worker.register("album", Album.self) { album, context in
            let jobs = try album.files.map { try NewJob("resize", details: Image(file: $0)) }
            return try await context.callAll("resize", jobs, as: String.self)
        }
        // tab follow-up
        worker.register("upload") { context in
            .consume(followUps: [NewJob("resize", detailsJSON: context.job.details)])
        }
        // tab worker
        try await worker.run()
        // end
    }

    static func postWithOptions(_ image: Image, _ client: JobboardClient) async throws {
        // tab delay
        let job = try await client.post("resize", details: image, priority: .high, delay: .seconds(3600)).job
        // tab cancel
        try await client.cancel(job.id)
        // tab retries
        try await client.post("resize", details: image) {
            $0.maxFailures = 5
            $0.maxRun = .seconds(600)
        }
        // end
        for _ in 1...2 {
            // tab key
            try await client.post("resize", details: image, key: "cat")
            // end
        }
        // tab group
        try await client.post("resize", details: image) { $0.group = "customer:7" }
        // tab policy
        let policy = GroupPolicy(running: 2, rates: [.init(30, per: .seconds(60))])
        try await client.flowControl().setPolicy(policy, for: "customer:*")
        // tab schedule
        let timing = Schedule.Timing.cron("0 2 * * *", timeZone: "Europe/Berlin")
        try await client.flowControl().set(Schedule("nightly", timing, job: NewJob("resize", details: image)))
        // tab signal
        try await client.signal(.key("order:7"), "approval", value: "ann")
        // end
    }
}
