import NIOConcurrencyHelpers
import WireFormat

/// The bytes of answers that clients have not read yet, of all connections together. Past the limit, the connection that holds
/// the most is closed.
final class UnsentAnswers: Sendable {
    private struct Entry: Sendable {
        var bytes = 0
        let close: @Sendable () -> Void
    }

    private struct State: Sendable {
        var entries: [ObjectIdentifier: Entry] = [:]
        var total = 0
        var refused: UInt64 = 0

        mutating func remove(_ connection: ObjectIdentifier) -> Entry? {
            guard let entry = entries.removeValue(forKey: connection) else { return nil }
            total -= entry.bytes
            return entry
        }
    }

    private let state = NIOLockedValueBox(State())
    private let limit: Int

    init(limit: Int) {
        self.limit = limit
    }

    var reading: BudgetReading {
        state.withLockedValue { BudgetReading("http_unsent_bytes", $0.total, of: limit, refused: $0.refused) }
    }

    func opened(_ connection: Connection, close: @escaping @Sendable () -> Void) {
        state.withLockedValue { $0.entries[ObjectIdentifier(connection)] = Entry(close: close) }
    }

    func closed(_ connection: Connection) {
        _ = state.withLockedValue { $0.remove(ObjectIdentifier(connection)) }
    }

    /// `bytes`: negative when they were sent. Those of a connection that is closed, or about to be, don't count.
    func add(_ bytes: Int, of connection: Connection) {
        let key = ObjectIdentifier(connection)
        let victim = state.withLockedValue { state -> Entry? in
            guard state.entries[key] != nil else { return nil }
            state.entries[key]?.bytes += bytes
            state.total += bytes
            // It holds at least what was added, so one is enough.
            guard state.total > limit, let most = state.entries.max(by: { $0.value.bytes < $1.value.bytes }) else { return nil }
            state.refused += 1
            return state.remove(most.key)
        }
        victim?.close()
    }
}
