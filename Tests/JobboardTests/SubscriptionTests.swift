import Jobboard
import JobboardTesting
import SubscriptionExample
import Testing

/// Tests `Examples/Subscription` as its user would.
@Suite(.timeLimit(.minutes(5))) struct SubscriptionTests {
    /// The card is declined in the third month, until the customer is reminded.
    private struct FakeBilling: Billing {
        struct Declined: Error {}

        let notes = Notes()

        func charge(_ subscription: Subscription) async throws {
            let isDeclined = subscription.month == 3 && !notes.all.contains("reminded")
            notes.add(isDeclined ? "declined" : "paid \(subscription.month)")
            if isDeclined { throw Declined() }
        }

        func remind(_ subscription: Subscription) async throws { notes.add("reminded") }
    }

    private let day = Duration.seconds(86_400)
    private let billing = FakeBilling()

    @Test func `a year has a declined card, a reminder and a cancel`() async throws {
        let board = InMemoryJobBoard()
        let worker = makeBillingWorker(board: board, billing: billing)
        let id = try await board.post(NewJob("subscription", details: Subscription(customer: "ann"))).job.id
        try await board.advance(by: day * 65, running: worker)
        #expect(billing.notes.all == ["paid 1", "paid 2", "declined", "declined", "declined", "reminded"])

        try await board.signal(.job(id), "card")
        try await board.advance(by: day * 299, running: worker)
        try await board.signal(.job(id), "cancel")
        try await board.advance(by: .zero, running: worker)
        #expect(try await board.job(id).result(as: String.self) == "cancelled")
        #expect(Array(billing.notes.all.dropFirst(6)) == (3...12).map { "paid \($0)" })
        #expect(try await worker.check().isEmpty)
    }
}
