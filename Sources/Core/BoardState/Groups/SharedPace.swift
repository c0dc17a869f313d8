/// The state of a shared limit's rates. They space claims as a group's do, but no period ever has more than the rate's count:
/// a burst would otherwise come on top of it.
package struct SharedPace: Sendable, Equatable {
    /// The claims of one rate's last period, the oldest first.
    package struct Window: Sendable, Equatable {
        package struct Claims: Sendable, Equatable {
            /// In milliseconds of log time, rounded up.
            package let time: Int64
            package var count: Int

            package init(time: Int64, count: Int) {
                self.time = time
                self.count = count
            }
        }

        /// A period is divided into this many parts at most. The claims of a part count from its end.
        static let parts: UInt64 = 1024
        /// Also if the period has changed.
        package static let longest = Int(parts) + 2

        package private(set) var claims: [Claims]
        private var total: Int

        package init(_ claims: [Claims] = []) {
            self.claims = claims
            total = claims.reduce(0) { $0 &+ $1.count }
        }

        private static func end(ofPartAt time: JobTimestamp, _ rate: GroupPolicy.Rate) -> Int64 {
            let length = Int64((rate.milliseconds + parts - 1) / parts)
            return (min(time, BoardLimits.lastMoment).milliseconds + length - 1) / length * length
        }

        mutating func count(claimAt now: JobTimestamp, _ rate: GroupPolicy.Rate) {
            var new = Claims(time: Self.end(ofPartAt: now, rate), count: 1)
            if let last = claims.last, last.time >= new.time || claims.count == Self.longest {
                new = Claims(time: max(new.time, last.time), count: claims.removeLast().count + 1)
            }
            claims.append(new)
            total += 1
        }

        mutating func refund(claimAt time: JobTimestamp, _ rate: GroupPolicy.Rate) {
            let end = Self.end(ofPartAt: time, rate)
            guard let offset = claims.lastIndex(where: { $0.time == end }) else { return }
            total -= 1
            claims[offset].count -= 1
            if claims[offset].count == 0 { claims.remove(at: offset) }
        }

        /// Forgets old claims. Returns when there is room for another; nil for now.
        mutating func update(at now: JobTimestamp, _ rate: GroupPolicy.Rate) -> Int64? {
            let period = Int64(rate.milliseconds)
            let old = claims.firstIndex { $0.time + period > now.milliseconds } ?? claims.count
            for entry in claims[..<old] { total -= entry.count }
            claims.removeFirst(old)
            var excess = total - rate.count
            guard excess >= 0 else { return nil }
            for entry in claims {
                excess -= entry.count
                if excess < 0 { return entry.time + period }
            }
            return nil
        }
    }

    /// It has a `due` only while it is blocked.
    package var spacing = GroupPace()
    /// One for each rate.
    package var windows: [Window] = []

    package init() {}

    mutating func count(claimAt now: JobTimestamp, _ rates: [GroupPolicy.Rate]) {
        spacing.count(claimAt: now, rates)
        for index in rates.indices { windows[index].count(claimAt: now, rates[index]) }
    }

    /// Takes back a claim that started nothing.
    mutating func refund(claimAt time: JobTimestamp, now: JobTimestamp, _ rates: [GroupPolicy.Rate]) {
        spacing.refund(claimAt: time, now: now, rates)
        for index in rates.indices { windows[index].refund(claimAt: time, rates[index]) }
    }

    /// Recomputes whether it is blocked, and until when. The rates may have changed.
    mutating func update(at now: JobTimestamp, _ rates: [GroupPolicy.Rate]) {
        spacing.update(at: now, rates)
        var end = spacing.isBlocked ? spacing.due : nil
        if windows.count != rates.count { windows = rates.indices.map { $0 < windows.count ? windows[$0] : Window() } }
        for index in rates.indices {
            if let opening = windows[index].update(at: now, rates[index]) { end = max(end ?? opening, opening) }
        }
        spacing.isBlocked = end != nil
        spacing.due = end
    }
}
