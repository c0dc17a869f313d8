/// A value for each part of the archive.
package struct PerPart<Value: Sendable>: Sendable {
    package var events: Value
    package var finished: Value

    package init(events: Value, finished: Value) {
        self.events = events
        self.finished = finished
    }

    package init(all value: Value) {
        events = value
        finished = value
    }

    package init(_ value: (ArchivePart) -> Value) {
        events = value(.events)
        finished = value(.finished)
    }

    package subscript(part: ArchivePart) -> Value {
        get { part == .events ? events : finished }
        set { if part == .events { events = newValue } else { finished = newValue } }
    }
}

extension PerPart: Equatable where Value: Equatable {}
