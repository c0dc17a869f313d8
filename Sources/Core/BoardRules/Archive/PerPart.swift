/// A value for each part of the archive.
package struct PerPart<Value: Sendable>: Sendable {
    package var events: Value
    package var finished: Value

    package init(events: Value, finished: Value) { (self.events, self.finished) = (events, finished) }

    package init(all value: Value) { (events, finished) = (value, value) }

    package init(_ value: (ArchivePart) -> Value) { (events, finished) = (value(.events), value(.finished)) }

    package subscript(part: ArchivePart) -> Value {
        get { part == .events ? events : finished }
        set { if part == .events { events = newValue } else { finished = newValue } }
    }
}

extension PerPart: Equatable where Value: Equatable {}
