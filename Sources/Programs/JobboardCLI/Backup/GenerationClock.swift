import EventLog

/// The clock that a restore takes its generation from: the machine's, unless an earlier restore had a clock that was ahead, so
/// that fences and positions are now ahead of the right time. All times are Unix seconds.
struct GenerationClock {
    /// A difference of up to this much is waited out, since machines' clocks differ a little.
    static let tolerance: UInt64 = 60
    private static let hour: UInt64 = 3600
    private static let day: UInt64 = 86_400

    /// How far the backup's numbers were ahead of the clock when it was taken, and a margin. Adding it keeps generations rising
    /// as fast as the clock, so each is above those of earlier restores of this backup, and above what they have handed out.
    private let lead: UInt64
    /// The time of the highest number that is known to have been handed out.
    private let floor: UInt64

    /// `highest`: of the backup's generation, positions and fences. `above`: a number from elsewhere to stay above.
    init(highest: UInt64, takenAt: UInt64, above: UInt64 = 0) {
        let reached = Self.seconds(of: highest)
        lead = reached > takenAt + Self.tolerance ? reached - takenAt + Self.hour : 0
        floor = max(reached, Self.seconds(of: above))
    }

    private static func seconds(of number: UInt64) -> UInt64 { (Generation(number).time - 1) / 1000 }

    func generation(at now: UInt64, mark: UInt64) -> Generation {
        let time = now + lead
        // How much was handed out after the floor is unknown, so a day's worth is skipped. The time of day tells restores apart.
        let seconds = time + Self.tolerance >= floor ? max(time, floor) : floor + Self.day + now % Self.day
        return Generation(now: seconds * 1000, mark: mark)
    }

    /// Whether a run of the last hour can have made this generation. `start`: of this run.
    func isRecent(_ given: Generation, start: UInt64, now: UInt64) -> Bool {
        stride(from: start - min(start, Self.hour), through: now + Self.tolerance, by: 1)
            .contains { generation(at: $0, mark: given.mark) == given }
    }
}
