import BoardRules
import DequeModule

/// How the client's attempts to reach the leader have gone since the last success.
struct Attempts {
    var backoff: Backoff
    /// Attempts to connect that failed.
    var failures = 0
    /// Moves to a node that another one named as the leader.
    var redirects = 0
    /// The latest problem, for the errors of calls that time out.
    var trouble = JobboardError.Cause(.other, "no node could be reached")
    /// Set while the current node is suspected to hang: when to ask the others who leads, and for how long.
    var inquiry: (next: Moment, until: Moment)?
    /// Calls that the node has refused for now, in the order in which they are sent again.
    var postponed: Deque<(number: UInt64, until: Moment)> = []

    mutating func succeeded() {
        failures = 0
        redirects = 0
        backoff.reset()
    }
}
