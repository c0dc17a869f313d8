/// What a claim's worker understands of a job's steps. It gets no job that it would misread.
package enum StepSupport: UInt8, Sendable, Comparable, CaseIterable {
    /// Only those that the checkpoint shows.
    case checkpoint
    /// Needs format 4.
    case steps
    /// Also races, versions and continuing, and it reports the end of a cancelled run. Needs format 5.
    case races
    /// Also attempts, recorded errors and holds. Needs format 6.
    case attempts

    package static func < (left: StepSupport, right: StepSupport) -> Bool { left.rawValue < right.rawValue }
}

extension Command {
    /// For a claim, or the claims of an exchange.
    package var stepSupport: StepSupport {
        get {
            switch self {
            case .claim(_, _, _, _, _, let stepSupport): stepSupport
            case .claimNext(let want): want.stepSupport
            case .exchange(let operations): operations.reduce(.checkpoint) { max($0, $1.stepSupport) }
            default: .checkpoint
            }
        }
        set {
            switch self {
            case .claim(let board, let job, let who, let lease, let session, _):
                self = .claim(board: board, job: job, who: who, leaseMilliseconds: lease, session: session, stepSupport: newValue)
            case .claimNext(var want):
                want.stepSupport = newValue
                self = .claimNext(want)
            case .exchange(var operations):
                for offset in operations.indices { operations[offset].stepSupport = newValue }
                self = .exchange(operations)
            default: break
            }
        }
    }
}
