/// A point in time on the local monotonic clock. The state machines are told the time and never read a clock.
package struct Moment: Hashable, Comparable, Sendable {
    /// Nanoseconds since an arbitrary fixed point, such as the start of the machine.
    package var nanoseconds: Int64

    package init(nanoseconds: Int64) {
        self.nanoseconds = nanoseconds
    }

    /// Later than any time that is reached.
    package static let never = Moment(nanoseconds: .max)

    package static func < (left: Moment, right: Moment) -> Bool {
        left.nanoseconds < right.nanoseconds
    }

    /// The time `delta` nanoseconds later, at most `never`.
    package func adding(_ delta: Int64) -> Moment {
        let (sum, overflow) = nanoseconds.addingReportingOverflow(delta)
        return overflow ? .never : Moment(nanoseconds: sum)
    }

    /// Nanoseconds from `now` to this time; 0 if it has passed.
    package func left(at now: Moment) -> Int64 {
        self <= now ? 0 : nanoseconds - now.nanoseconds
    }
}

extension Int64 {
    /// This many milliseconds, in nanoseconds.
    package static func milliseconds(_ count: Int64) -> Int64 { count * 1_000_000 }
}
