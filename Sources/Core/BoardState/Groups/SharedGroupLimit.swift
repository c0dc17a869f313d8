/// A policy that binds all groups of a pattern together, and its state.
package struct SharedGroupLimit: Sendable, Equatable {
    package var rule: GroupRule
    /// The position of the event with which it began. It identifies its timer.
    package let serial: UInt64
    package var pace = SharedPace()
    /// By priority, the latest pass at which one of its groups was served. They have a virtual time of their own, which stands
    /// still while the limit holds them back, so that their weights still count.
    package var clock = SIMD8<UInt64>()
    /// How far that time is behind the board's.
    package var lag = SIMD8<UInt64>()

    package init(rule: GroupRule, serial: UInt64) {
        self.rule = rule
        self.serial = serial
    }

    var rates: [GroupPolicy.Rate] { rule.policy.rates }

    /// Counts a claim of a group with this pass, and returns its next one. `board`: the board's clock.
    mutating func serve(_ pass: UInt64, _ priority: JobPriority, stride: UInt64, board: inout GroupClock) -> UInt64 {
        let lane = Int(priority.rawValue)
        clock[lane] = max(pass, clock[lane])
        lag[lane] = board.serve(clock[lane] &+ lag[lane], priority, stride: 0) &- clock[lane]
        return clock[lane] &+ stride
    }
}
