import BoardRules

// For jobs that outlive their steps' limits, or the code that began them.
extension JobboardWorker.Context {
    /// Starts the job again with new details, and without its steps, checkpoint and progress. It keeps its id, key, signals,
    /// callers and `onTrash`; its unfinished children are cancelled unless they are detached.
    ///
    /// ```swift
    /// let amount = try await context.waitFor("deposit", as: Int.self)
    /// try await context.continueWith(Account(balance: account.balance + amount))
    /// ```
    ///
    /// - Throws: `Suspend`, once the steps of other tasks have ended; `Reject` inside a step, or if the details can't be
    ///   encoded; `CancellationError`.
    public func continueWith(_ details: some Encodable) async throws -> Never {
        throw try await request("continueWith") { () async throws -> JobboardWorker.Suspend in
            try await steps.continueJob(with: try JobboardWorker.encodeResult(details, what: "the details to continue with"))
            return JobboardWorker.Suspend()
        }
    }

    /// Tells whether the job should take the new path of code that you have changed. It is false, for good, if the job had got
    /// past this point before the call was deployed, and otherwise true.
    ///
    /// ```swift
    /// let byMail = try await context.version("by-mail")
    /// if byMail { try await context.step("mail", mail) } else { try await context.step("fax", fax) }
    /// ```
    ///
    /// The answer is the step `$version:NAME`, and a run may ask for it repeatedly.
    /// - Throws: the errors of `step`.
    public func version(_ name: String) async throws -> Bool {
        try await request(name) { try await steps.version(name) }
    }
}
