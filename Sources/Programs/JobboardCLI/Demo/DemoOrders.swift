import BoardRules
import Jobboard
import Logging

/// The workflows of `demo --console`: an order is charged, waits for approval, and has its items packed by children. If it is
/// trashed, it is refunded.
enum DemoOrders {
    private struct Order: Decodable, Sendable {
        let order: Int
        let items: Int
    }

    static let board = "orders"

    /// Only the visitor approves order 0.
    static func order(_ number: Int) -> NewJob {
        var job = NewJob(id: .random(), name: "order", details: Array(#"{"order":\#(number),"items":\#(3 + number % 5)}"#.utf8))
        job.key = "order-\(number)"
        job.onTrash = NewJob(name: "refund")
        return job
    }

    /// Runs until the task is cancelled.
    static func run(_ client: JobboardClient) async {
        await withDiscardingTaskGroup { group in
            group.addTask { await work(client) }
            var number = 0
            while (try? await Task.sleep(for: .seconds(number == 0 ? 0 : 6))) != nil {
                number += 1
                group.addTask { [number] in try? await place(number, client) }
            }
        }
    }

    /// One in five orders misses its deadline.
    private static func place(_ number: Int, _ client: JobboardClient) async throws {
        let posted = try await client.post(order(number))
        guard number % 5 != 2 else { return }
        try await Task.sleep(for: .seconds(Int.random(in: 3...20)))
        try await client.signal(.job(posted.job.id), "approval", json: Array(#"{"by":"ann"}"#.utf8))
    }

    private static func work(_ client: JobboardClient) async {
        var configuration = JobboardWorker.Configuration()
        configuration.concurrency = 4
        configuration.shutdown = .cancel
        let silent = Logger(label: "jobboard.demo", factory: { _ in SwiftLogNoOpLogHandler() })
        let worker = JobboardWorker(board: client, name: "orders-worker-1", configuration: configuration, logger: silent)
        worker.register(names: ["order", "pack", "refund"]) { run in
            switch run.job.name {
            case "order": try await fulfil(run.job.details(as: Order.self), run)
            case "refund": try await run.step("pay-back") { try await Task.sleep(for: .seconds(2)) }
            default: try await Task.sleep(for: .milliseconds(Int.random(in: 500...4000)))
            }
            return .consume(resultJSON: Array(#"{"ok":true}"#.utf8))
        }
        while !Task.isCancelled {
            try? await worker.run()
            try? await Task.sleep(for: .seconds(1))
        }
    }

    private static func fulfil(_ order: Order, _ run: JobboardWorker.Context) async throws {
        try await run.step("charge") { "ch_\(1000 + order.order)" }
        try await run.waitFor("approval", timeout: .seconds(order.order == 0 ? 3600 : 30))
        try await run.sleep("cool-off", for: .seconds(5))
        let items = (1...order.items).map { item in
            NewJob(id: .random(), name: "pack", details: Array(#"{"order":\#(order.order),"item":\#(item)}"#.utf8))
        }
        try await run.callAll("pack", items)
        try await run.step("ship") { "parcel-\(order.order)" }
    }
}
