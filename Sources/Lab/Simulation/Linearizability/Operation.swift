package import BoardRules

/// One operation of a client, from its first request to its answer, including retries.
package struct Operation: Sendable, Equatable {
    package enum Action: String, Sendable, CaseIterable {
        case post
        case claim
        case claimNext = "claim_next"
        case extend
        case abandon
        case consume
        case trash
        case restore
        case purge
        case set
        /// An operator takes a claim away from its owner.
        case release
        case owner
        case show
    }

    package struct Claim: Sendable, Equatable {
        package var job: JobID
        package var fence: UInt64

        package init(job: JobID, fence: UInt64) {
            self.job = job
            self.fence = fence
        }
    }

    package enum Answer: Sendable, Equatable {
        /// No answer was received: the operation may have taken effect at any time since the call, may still do so, or never
        /// will.
        case unknown
        /// A change to a job succeeded. `state`: the job's state afterwards, if the answer included it.
        case done(state: JobState?)
        /// `duplicates[i]`: job i existed before. Empty if the answer did not say.
        case posted(duplicates: [Bool])
        /// A claim succeeded. Only `claimNext` can answer with an empty list.
        case claimed([Claim])
        /// `state` and `fence` are nil if the query did not ask for them.
        case seen(state: JobState?, owner: String?, fence: UInt64?)
        /// Refused with this error code. `owner`: the job's owner, if the error named it.
        case refused(code: String, owner: String?)
    }

    /// The client's name, for readers of a report.
    package var client: String
    package var action: Action
    /// One job, all jobs of a post, or none for `claimNext`.
    package var jobs: [JobID]
    package var board: String?
    /// The owner name that a claim, extend, abandon, consume or trash is made under.
    package var who: String?
    /// The fence sent with an extend, abandon, consume or trash.
    package var fence: UInt64?
    /// The lease that a claim or extend asks for; nil for the job's default.
    package var leaseMilliseconds: UInt64?
    /// The job does not become claimable at once: a post or abandon with a delay, or an abandon with a failure.
    package var isDelayed = false
    /// A `claimNext` that accepts only jobs of one name or of some priorities.
    package var isFiltered = false
    /// The times of the first request and of the answer, in microseconds, from one clock for all clients.
    package var called: UInt64
    package var returned: UInt64?
    package var answer: Answer = .unknown

    package init(client: String, _ action: Action, jobs: [JobID] = [], called: UInt64) {
        self.client = client
        self.action = action
        self.jobs = jobs
        self.called = called
    }
}

extension Operation {
    /// It is a command, and no question.
    var changesBoard: Bool { action != .owner && action != .show }
}

extension Operation: CustomStringConvertible {
    /// For example `ada's consume with fence 7 (called 120, returned 180): done`.
    package var description: String {
        var text = "\(client)'s \(action.rawValue)"
        if let who, who != client { text += " as \(who)" }
        if let fence { text += " with fence \(fence)" }
        text += " (called \(called), " + (returned.map { "returned \($0)" } ?? "never returned") + "): "
        switch answer {
        case .unknown: return text + "unknown"
        case .done(let state): return text + "done" + (state.map { ", now \($0.name)" } ?? "")
        case .posted(let duplicates):
            return text + (duplicates.allSatisfy(\.self) && !duplicates.isEmpty ? "already posted" : "posted")
        case .claimed(let claims):
            return text + (claims.isEmpty ? "nothing" : "fence " + claims.map { "\($0.fence)" }.joined(separator: ", "))
        case .seen(let state, let owner, let fence):
            return text
                + [state?.name, owner.map { "owned by \($0)" } ?? "no owner", fence.map { "fence \($0)" }]
                .compactMap(\.self).joined(separator: ", ")
        case .refused(let code, let owner): return text + code + (owner.map { ", owned by \($0)" } ?? "")
        }
    }
}
