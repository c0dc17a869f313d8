public import Jobboard

/// The details of a job that lives as long as its subscription.
public struct Subscription: Codable, Sendable {
    /// Who pays.
    public var customer: String
    /// The month that is due next, from 1.
    public var month: Int

    /// A subscription at the start of a month.
    public init(customer: String, month: Int = 1) {
        self.customer = customer
        self.month = month
    }
}

/// The world outside the board. A call may be repeated after a crash, so the customer and the month are its idempotency key.
public protocol Billing: Sendable {
    /// Charges the customer's card for the month.
    func charge(_ subscription: Subscription) async throws
    /// Asks the customer for another card.
    func remind(_ subscription: Subscription) async throws
}

/// Creates a worker that charges every 30 days. It takes the signals `card`, for a new card, and `cancel`.
public func makeBillingWorker(board: any JobBoard, billing: any Billing) -> JobboardWorker {
    let day = Duration.seconds(86_400)
    let worker = JobboardWorker(board: board, name: "billing")
    worker.register("subscription", Subscription.self) { subscription, context -> String in
        do {
            let daily = JobboardWorker.StepOptions(attempts: 3, backoff: .init(first: day))
            try await context.step("charge", options: daily) { try await billing.charge(subscription) }
        } catch is JobboardWorker.StepFailed {
            try await context.step("remind") { try await billing.remind(subscription) }
            let answer = try await context.first("grace", .signal("card"), .signal("cancel"), .sleep(for: day * 7))
            if answer.index == 0 { try await context.continueWith(subscription) }
            return "unpaid"
        }
        let next = try await context.first("month", .signal("cancel"), .sleep(for: day * 30))
        if next.index == 0 { return "cancelled" }
        try await context.continueWith(Subscription(customer: subscription.customer, month: subscription.month + 1))
    }
    return worker
}
