import NIOConcurrencyHelpers

/// A value that is made from small files, and made again when their contents change. If they turn bad, the old value stays.
///
/// Contents are compared, not dates, so it doesn't matter how a file is replaced.
package final class WatchedFiles<Value: Sendable>: Sendable {
    package enum Change: Equatable {
        case none
        case reloaded
        /// `isNew`: the last attempt did not fail in the same way.
        case failed(String, isNew: Bool)

        package var hasFailed: Bool { if case .failed = self { true } else { false } }
    }

    private struct State {
        var contents: [[UInt8]]
        var value: Value
        var failure: String?
    }

    private let read: @Sendable () throws -> [[UInt8]]
    private let make: @Sendable ([[UInt8]]) throws -> Value
    private let state: NIOLockedValueBox<State>
    /// Held during a refresh, so that readers of the value never wait for a disk.
    private let refreshing = NIOLock()

    package init(read: @escaping @Sendable () throws -> [[UInt8]], make: @escaping @Sendable ([[UInt8]]) throws -> Value) throws {
        self.read = read
        self.make = make
        let contents = try read()
        state = NIOLockedValueBox(State(contents: contents, value: try make(contents)))
    }

    package var value: Value { state.withLockedValue { $0.value } }

    @discardableResult
    package func refresh() -> Change {
        refreshing.withLock {
            var next = state.withLockedValue { $0 }
            defer { state.withLockedValue { $0 = next } }
            do {
                let contents = try read()
                guard contents != next.contents else {
                    next.failure = nil
                    return .none
                }
                next = State(contents: contents, value: try make(contents))
                return .reloaded
            } catch {
                defer { next.failure = "\(error)" }
                return .failed("\(error)", isNew: next.failure != "\(error)")
            }
        }
    }
}
