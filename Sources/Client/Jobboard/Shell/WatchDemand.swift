import NIOConcurrencyHelpers
import NIOCore

/// Tells a watch that its reader wants more events or has stopped reading. Created before the watch, which is attached later.
final class WatchDemand: NIOAsyncSequenceProducerDelegate, Sendable {
    private struct Ends {
        var resume: @Sendable () -> Void
        var end: @Sendable () -> Void
    }

    private let ends = NIOLockedValueBox<Ends?>(nil)

    func attach(resume: @escaping @Sendable () -> Void, end: @escaping @Sendable () -> Void) {
        ends.withLockedValue { $0 = Ends(resume: resume, end: end) }
    }

    func produceMore() {
        ends.withLockedValue { $0 }?.resume()
    }

    func didTerminate() {
        // This is the last call. Release the watch, so that it can be freed.
        let last = ends.withLockedValue { ends in
            defer { ends = nil }
            return ends
        }
        last?.end()
    }
}
