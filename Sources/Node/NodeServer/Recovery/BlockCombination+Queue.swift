import Dispatch
import EventLog

extension BlockCombination {
    /// One for the process, since a combination takes a whole core.
    private static let queue = DispatchQueue(label: "jobboard.combination", qos: .utility)

    /// Tries the candidates beside the disk's queue and the event loop, since that can take seconds.
    /// - Parameter done: called on another thread; nil if no candidate is right.
    func run(_ done: @escaping @Sendable ([UInt8]?) -> Void) {
        Self.queue.async { done(run()) }
    }
}
