extension SearchBounds {
    /// Three empty nodes with messages, writes and one timeout, but no other events. The named bounds start from this.
    package static let nothing = {
        var bounds = SearchBounds()
        bounds.terms = 2
        bounds.proposals = 0
        bounds.crashes = 0
        bounds.timeouts = 1
        bounds.messages = 3
        return bounds
    }()

    /// Useful bounds by name; `Docs/Design/Search.md` says which of them can be exhausted.
    package static let named: [String: SearchBounds] = [
        "change-loss": make { ($0.start, $0.losses, $0.terms, $0.timeouts) = (.anyStep, 1, 6, 2) },
        "grow": make { ($0.start, $0.crashes, $0.proposals, $0.terms, $0.timeouts) = (.grow, 1, 1, 4, 2) },
        "shrink": make { ($0.start, $0.crashes, $0.proposals, $0.terms, $0.timeouts) = (.shrink, 1, 1, 4, 2) },
        "replace": make { ($0.start, $0.crashes, $0.proposals, $0.reads, $0.terms, $0.timeouts) = (.replace, 1, 1, 1, 4, 2) },
        "rival-changes": make { ($0.start, $0.terms, $0.timeouts) = (.rivalChanges, 6, 3) },
        "election": make { ($0.terms, $0.timeouts, $0.messages) = (2, 2, 2) },
        "figure-8": make {
            ($0.start, $0.terms, $0.timeouts, $0.messages, $0.appendsAreSingle) = (.figure8, 4, 2, 2, true)
        },
        "late-copies": make {
            ($0.start, $0.copies, $0.terms, $0.timeouts, $0.messages) = (.led, 2, 2, 2, 1)
        },
        "late-copies-anywhere": make {
            ($0.start, $0.copies, $0.asksFollowers, $0.terms, $0.timeouts, $0.messages) = (.led, 2, true, 2, 2, 1)
        },
        "leader-crash": make { ($0.start, $0.proposals, $0.crashes, $0.messages) = (.led, 1, 1, 1) },
        "log-loss": make {
            ($0.start, $0.losses, $0.proposals, $0.terms, $0.timeouts, $0.messages) = (.led, 1, 1, 6, 2, 1)
        },
        "reads": make { ($0.start, $0.reads, $0.timeouts, $0.messages) = (.led, 1, 2, 1) },
        "stale-log": make { ($0.start, $0.terms, $0.timeouts, $0.messages) = (.staleLog, 3, 3, 1) },
        "vote-loss": make { ($0.losses, $0.terms, $0.timeouts, $0.messages) = (1, 6, 2, 1) },
        "vote-crash": make { ($0.crashes, $0.timeouts, $0.terms, $0.messages) = (1, 2, 1, 1) },
    ]

    private static func make(_ change: (inout SearchBounds) -> Void) -> SearchBounds {
        var bounds = nothing
        change(&bounds)
        return bounds
    }
}
