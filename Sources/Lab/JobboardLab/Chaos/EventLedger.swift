import BoardRules
import Synchronization
import WireFormat

/// The first report of the event at each position. All later reports of it must be equal.
final class EventLedger: Sendable {
    private let notes: ChaosNotes
    private let told = Mutex<[UInt64: JobEvent]>([:])

    init(_ notes: ChaosNotes) {
        self.notes = notes
    }

    /// The number of positions known.
    var count: Int { told.withLock { $0.count } }

    /// All events by position.
    var events: [JobEvent] { told.withLock { $0.values.sorted { $0.position < $1.position } } }

    func event(at position: UInt64) -> JobEvent? { told.withLock { $0[position] } }

    func note(_ event: JobEvent, from source: @autoclosure () -> String) {
        let first = told.withLock { told -> JobEvent in
            if let first = told[event.position] { return first }
            told[event.position] = event
            return event
        }
        guard first != event else { return }
        notes.find(
            "\(source()) has a different event at position \(event.position): \(Self.text(event)), not \(Self.text(first))")
    }

    private static func text(_ event: JobEvent) -> String {
        var writer = JSONWriter()
        writer.write(event)
        return writer.text
    }
}
