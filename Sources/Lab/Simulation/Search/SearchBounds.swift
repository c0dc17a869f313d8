/// The limits of an exhaustive search. Each count applies to a single path, from its first move to its last.
package struct SearchBounds: Sendable, Equatable {
    /// The state of the world when the search begins.
    package enum Start: Sendable, Equatable {
        /// Three empty nodes.
        case empty
        /// The first node leads term 1. All nodes have the term's first entry, know that it is committed, and no message is in
        /// flight.
        case led
        /// Raft paper, figure 8 (c): a leader is about to replicate an entry of an earlier term, and a candidate can still
        /// replace it with an entry of a term in between.
        case figure8
        /// A former leader has the longest log, but the others have committed an entry of a later term.
        case staleLog
        /// The first node is the only voter, and two learners are ready.
        case grow
        /// The leader has committed the request to make the second node the only voter.
        case shrink
        /// A fourth node is to replace the leader, which alone has the joint configuration.
        case replace
        /// The same, and the second node has since been elected without that entry. An operator may cancel the change.
        case rivalChanges
        /// A fourth node replaces the leader. The first move chooses which entry of the change is on its way to the others.
        case anyStep

        var nodes: Int { [.replace, .rivalChanges, .anyStep].contains(self) ? 4 : 3 }
        var changesMembers: Bool { [.grow, .shrink].contains(self) || nodes > 3 }
    }

    /// Starts that change the members are searched in larger moves; see `SearchWorld+Coarse.swift`.
    package var start = Start.empty
    /// The search leaves out worlds in which a node reaches a higher term.
    package var terms: UInt64 = 2
    package var proposals = 1
    package var crashes = 1
    /// Disks that lose their newest acknowledged entries, and their vote.
    package var losses = 0
    /// Messages that are delivered and stay in flight to be delivered again.
    package var repeats = 0
    /// Times that a node's timeout expires: a follower asks for votes; a leader sends its entries again, then steps down.
    package var timeouts = 2
    /// Heartbeats that leaders send when they are due.
    package var beats = 0
    /// Connections that break.
    package var cuts = 0
    package var reads = 0
    /// Copies that a client sends of one payload, each addressed to a leader's term.
    package var copies = 0
    /// The client also sends copies to nodes that don't lead.
    package var asksFollowers = false
    /// The most messages in flight. If there are more, the next move must lose one.
    package var messages = 12
    /// A follower gets its entries one at a time.
    package var appendsAreSingle = false
    /// The size of the replicas' cache of applied entries, in bytes.
    package var cacheBytes = 1 << 20
    /// The most moves in a path.
    package var depth = Int.max
    /// The most worlds to visit.
    package var states = Int.max

    // Deliberate bugs, to test that the search finds them.
    /// Disks report writes as durable too early: a crash may lose them.
    package var diskLies = false
    /// Check each acknowledgement and vote against the sender's disk when it is sent. Otherwise only the consequences are
    /// checked.
    package var checksPromises = true

    /// A node that lost its vote continues in the newest term it hears of, without skipping terms.
    package var skipsNoTerms = false
    /// A node that lost its vote may vote in the newest term it hears of, where it may have voted before.
    package var votesAgain = false
    /// A node that lost data continues after hearing from one peer instead of all.
    package var learnsFromOne = false

    /// Leaders accept copies that are addressed to any term.
    package var takesAnyTerm = false
    /// Leaders don't remember requests that they answered without an effect.
    package var remembersNothing = false
    /// Leaders answer a repeated copy while an earlier one is pending.
    package var answersTooSoon = false
    /// The client also sends copies to leaders of earlier terms than it has already used.
    package var turnsBack = false

    package init() {}
}

/// The result of an exhaustive search.
package struct SearchReport: Sendable, Equatable {
    /// Distinct worlds, not counting those that differ only in the nodes' names.
    package var states = 0
    package var transitions = 0
    /// The length of the longest path that led to a new world.
    package var depth = 0
    /// Worlds left out because a node's term was above the limit.
    package var cutOff = 0
    /// Every world within the bounds was visited: the limits on depth and states did not end the search.
    package var isExhausted = false

    // Evidence that the search reached interesting worlds.
    /// Worlds with a leader.
    package var led = 0
    /// Worlds with leaders in two terms.
    package var twiceLed = 0
    package var longestCommitted = 0
    package var truncations = 0
    package var confirmedReads = 0
    package var lossyCrashes = 0
    /// Nodes that rejoined after losing data.
    package var returns = 0
    /// Worlds in which the change of members is complete.
    package var changed = 0
    /// Worlds in which the client was told that its payload has no effect.
    package var refused = 0
}

/// A violated invariant and the shortest path to it, one move per line.
package struct SearchFailure: Error, Sendable, CustomStringConvertible {
    package let violation: String
    package let path: [String]
    /// Worlds that passed before this one.
    package let states: Int

    package var description: String {
        path.enumerated().map { "\($0 + 1). \($1)" }.joined(separator: "\n") + "\n=> \(violation)"
    }
}
