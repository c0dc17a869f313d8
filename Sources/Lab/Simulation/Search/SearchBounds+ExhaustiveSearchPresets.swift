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

    /// Useful bounds by name; `Docs/Design/Simulator.md` says which of them can be exhausted.
    package static let named: [String: SearchBounds] = [
        "change-loss": make {
            $0.start = .anyStep
            $0.losses = 1
            $0.terms = 6
            $0.timeouts = 2
        },
        "grow": make {
            $0.start = .grow
            $0.crashes = 1
            $0.proposals = 1
            $0.terms = 4
            $0.timeouts = 2
        },
        "shrink": make {
            $0.start = .shrink
            $0.crashes = 1
            $0.proposals = 1
            $0.terms = 4
            $0.timeouts = 2
        },
        "replace": make {
            $0.start = .replace
            $0.crashes = 1
            $0.proposals = 1
            $0.reads = 1
            $0.terms = 4
            $0.timeouts = 2
        },
        "rival-changes": make {
            $0.start = .rivalChanges
            $0.terms = 6
            $0.timeouts = 3
        },
        "election": make {
            $0.terms = 2
            $0.timeouts = 2
            $0.messages = 2
        },
        "figure-8": make {
            $0.start = .figure8
            $0.terms = 4
            $0.timeouts = 2
            $0.messages = 2
            $0.appendsAreSingle = true
        },
        "late-copies": make {
            $0.start = .led
            $0.copies = 2
            $0.terms = 2
            $0.timeouts = 2
            $0.messages = 1
        },
        "late-copies-anywhere": make {
            $0.start = .led
            $0.copies = 2
            $0.asksFollowers = true
            $0.terms = 2
            $0.timeouts = 2
            $0.messages = 1
        },
        "leader-crash": make {
            $0.start = .led
            $0.proposals = 1
            $0.crashes = 1
            $0.messages = 1
        },
        "log-loss": make {
            $0.start = .led
            $0.losses = 1
            $0.proposals = 1
            $0.terms = 6
            $0.timeouts = 2
            $0.messages = 1
        },
        "reads": make {
            $0.start = .led
            $0.reads = 1
            $0.timeouts = 2
            $0.messages = 1
        },
        "stale-log": make {
            $0.start = .staleLog
            $0.terms = 3
            $0.timeouts = 3
            $0.messages = 1
        },
        "vote-loss": make {
            $0.losses = 1
            $0.terms = 6
            $0.timeouts = 2
            $0.messages = 1
        },
        "vote-crash": make {
            $0.crashes = 1
            $0.timeouts = 2
            $0.terms = 1
            $0.messages = 1
        },
    ]

    private static func make(_ change: (inout SearchBounds) -> Void) -> SearchBounds {
        var bounds = nothing
        change(&bounds)
        return bounds
    }
}
