/// The number of jobs in each state.
package struct StateCounts: Sendable, Equatable {
    package var unclaimed = 0
    package var claimed = 0
    /// The number of all jobs ever consumed, whether still remembered or not.
    package var complete = 0
    package var trashed = 0

    package init() {}

    package subscript(state: JobState) -> Int {
        get {
            switch state {
            case .unclaimed: unclaimed
            case .claimed: claimed
            case .complete: complete
            case .trashed: trashed
            }
        }
        set {
            switch state {
            case .unclaimed: unclaimed = newValue
            case .claimed: claimed = newValue
            case .complete: complete = newValue
            case .trashed: trashed = newValue
            }
        }
    }
}
