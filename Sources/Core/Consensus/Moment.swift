/// A time on both clocks, in milliseconds.
package struct Moment: Sendable, Equatable {
    /// Counted from an arbitrary start; never jumps. Includes the time in which the machine was suspended.
    package var monotonic: UInt64
    /// Since the Unix epoch, according to this machine's clock.
    package var wall: UInt64

    package init(monotonic: UInt64, wall: UInt64) {
        self.monotonic = monotonic
        self.wall = wall
    }
}
