import BoardRules
import Jobboard

/// The groups, schedules and workflows of `demo --console`.
enum DemoFlow {
    static let board = "imports"
    /// About as long as an import takes.
    static let pause = Duration.seconds(90)

    static func setUp(_ client: JobboardClient) async throws {
        let flow = client.flowControl(board: board)
        try await flow.setPolicy(GroupPolicy(running: 4), for: "import:*")
        try await client.flowControl(board: "mail").setPolicy(GroupPolicy(running: 2), for: "customer:*")
        for (name, timing) in [
            ("expire-carts", Schedule.Timing.every(.seconds(20))), ("sync-partner", .every(.seconds(30))),
            ("nightly-backup", .cron("0 2 * * *")),
        ] {
            try await flow.set(Schedule(name, timing, job: job(name, #"{"shop":"main"}"#), overlap: .skip))
        }
    }

    /// Two downloads, many parts after them, a summary of those, and two jobs after it.
    static func workflow(_ number: Int) -> [NewJob] {
        let downloads = ["products", "prices"].map { job("download-\($0)", #"{"file":"\#($0)-\#(number).csv"}"#, id: .random()) }
        let parts = (0..<500).map { index in
            var part = job("import-rows", #"{"first":\#(index * 1000),"rows":1000}"#)
            part.group = "import:\(number)"
            part.after = downloads.map(\.id)
            return part
        }
        var summary = job("summarize-import", #"{"import":\#(number)}"#, id: .random())
        summary.afterGroup = "import:\(number)"
        summary.afterFailed = .run
        let last = ["rebuild-search", "clear-cache"].map { name in
            var next = job(name, #"{"import":\#(number)}"#)
            next.after = [summary.id]
            return next
        }
        return downloads + parts + [summary] + last
    }

    /// The steps that a worker records for a job, in the form of the Python and Swift workers.
    static func checkpoint(of job: Job) -> [UInt8]? {
        job.name == "summarize-import" ? Array(#"{"$steps":{"count-rows":500000,"write-report":"report.pdf"}}"#.utf8) : nil
    }

    static func followUps(of job: Job) -> [NewJob] {
        job.name == "summarize-import" ? [self.job("mail-report", #"{"file":"report.pdf"}"#)] : []
    }

    /// One schedule always fails.
    static func failure(of job: Job) -> String? { job.schedule == "sync-partner" ? "401 Unauthorized: the key has expired" : nil }

    private static func job(_ name: String, _ details: String, id: JobID? = nil) -> NewJob {
        var job = NewJob(id: id, name: name)
        job.details = Array(details.utf8)
        job.maxFailures = 3
        return job
    }
}
