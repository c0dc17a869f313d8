/// A machine's limits behind a reference, since they take hundreds of bytes, and machines and validators are copied often.
final class SharedLimits: Sendable {
    let values: BoardLimits

    init(_ values: BoardLimits) { self.values = values }
}
