package import Consensus

/// How far an operator's request to erase old entries has got.
enum LogErasure {
    /// The spares were removed, and the log waits for one that was never a segment.
    case awaitingSpare
    /// The entries up to this one are in the segments before this one, which are removed when they are released.
    case releasing(through: LogIndex, before: UInt64)
}

/// Released segments become spares, and keep their old entries until those are overwritten. To erase them, the log continues in a
/// file of zeros, and reuses no file until the older ones are gone.
extension EventLog {
    package var isErasing: Bool { erasure != nil }

    /// Takes the next step towards erasing all entries so far. Returns the last one that is erased, once. To be repeated while
    /// spares are made and segments released. Throws like `append`.
    package func erase() throws(EventLogError) -> LogIndex? {
        try refuseIfPoisoned()
        switch erasure {
        case nil:
            // On a full disk, the spares are the reserve.
            guard headroom == .ample else { return nil }
            try adoptSpares()
            try poisoning { () throws(DiskError) in try spares.remove(on: disk) }
            erasure = .awaitingSpare
        case .awaitingSpare where !spares.isEmpty:
            try poisoning { () throws(DiskError) in try endSegment() }
            erasure = .releasing(through: state.last.index, before: segments.last.number)
        case .releasing(let index, let segment) where segments.firstNumber >= segment:
            erasure = nil
            return index
        case .awaitingSpare, .releasing: break
        }
        return nil
    }
}
