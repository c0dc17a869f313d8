public import BoardRules

extension JobboardWorker {
    /// Registers a handler for jobs that are posted as another job's `onTrash`.
    ///
    /// ```swift
    /// worker.register(onTrash: "refund", Order.self) { order, trashed, context in
    ///     if let payment = try trashed.result(ofStep: "charge", as: Payment.self) { try await refund(payment) }
    /// }
    /// try await client.post("order", details: order) { $0.onTrash = NewJob("refund") }
    /// ```
    ///
    /// The handler gets the details of the trashed job as an `Input`, and that job with its steps and its last failure. If that
    /// job has been purged or consumed since, this one is trashed.
    public func register<Input: Decodable & Sendable>(
        onTrash name: String, _ input: Input.Type, options: HandlerOptions = HandlerOptions(),
        handler: @escaping @Sendable (_ input: Input, _ trashed: Job, _ context: Context) async throws -> Void
    ) {
        register(names: [name], options: options) { (context: Context) async throws -> Verdict in
            var parents = context.parents().makeAsyncIterator()
            let parent: Job?
            do throws(JobboardError) {
                parent = try await parents.next()
            } catch {
                guard error.reason == .forgotten else { throw error }
                throw Reject(error.message)
            }
            guard let parent else { throw Reject("the job was not posted as another job's on_trash") }
            guard !parent.isGone, parent.state != .complete else {
                throw Reject("the trashed job \(parent.id) has been purged or consumed since")
            }
            try await handler(try context.details(of: parent, as: input), parent, context)
            return .consume()
        }
    }
}
