/// The state of a group's rates, by the generic cell rate algorithm: one number for each rate.
package struct GroupPace: Sendable, Equatable {
    package static let maxRates = 3

    /// For each rate, the log time in microseconds at which its claims so far are paid for; 0 if that has passed.
    package var paidAt = SIMD4<Int64>()
    /// Whether a rate allows no claim until `due`.
    package var isBlocked = false
    /// When the group's timer fires, in milliseconds: at the end of the block, or else when all claims are paid for.
    package var due: Int64?

    package init() {}

    mutating func count(claimAt now: JobTimestamp, _ rates: [GroupPolicy.Rate]) {
        for (index, rate) in rates.enumerated() { paidAt[index] = max(paidAt[index], Self.microseconds(now)) + rate.interval }
    }

    /// Takes back a claim that started nothing. Once an interval has passed, its place may have gone to another claim.
    mutating func refund(claimAt time: JobTimestamp, now: JobTimestamp, _ rates: [GroupPolicy.Rate]) {
        for (index, rate) in rates.enumerated() where Self.microseconds(now) - Self.microseconds(time) < rate.interval {
            paidAt[index] -= rate.interval
        }
    }

    /// Recomputes `isBlocked` and `due`. If the rates have changed, a group owes at most one full burst of each.
    mutating func update(at now: JobTimestamp, _ rates: [GroupPolicy.Rate]) {
        let time = Self.microseconds(now)
        var opens = time
        for index in 0..<Self.maxRates {
            guard index < rates.count, paidAt[index] > time else {
                paidAt[index] = 0
                continue
            }
            let credit = rates[index].interval * Int64(rates[index].effectiveBurst - 1)
            paidAt[index] = min(paidAt[index], time + credit + rates[index].interval)
            opens = max(opens, paidAt[index] - credit)
        }
        isBlocked = opens > time
        let end = isBlocked ? opens : paidAt.max()
        due = end > time ? max((end + 999) / 1000, now.milliseconds + 1) : nil
    }

    /// Clamped, so that no log time makes the sums overflow.
    private static func microseconds(_ time: JobTimestamp) -> Int64 { min(time, BoardLimits.lastMoment).milliseconds * 1000 }
}
