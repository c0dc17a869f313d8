import BoardRules
import WireFormat

/// A parsed cron expression, with the rules of Debian's cron. All times are in seconds since 1970.
struct CronExpression: Sendable {
    /// One bit for each value. Day 0 of the month stands for its last day, and weekday 0 is Sunday.
    var seconds: UInt64 = 1
    var minutes: UInt64 = 0
    var hours: UInt64 = 0
    var days: UInt64 = 0
    var months: UInt64 = 0
    var weekdays: UInt64 = 0
    /// Neither day field starts with `*`, so a day that matches either counts.
    var takesEitherDay = false
    /// Neither the minute nor the hour starts with `*`, so a change of the clock neither drops nor repeats a run.
    var isFixedTime = false

    private static let day: Int64 = 86_400
    /// The longest wait is for a February 29 on a given weekday: 40 years.
    private static let horizon = 41 * 366 * day

    /// The first time at or after `start`; nil if there is none.
    func first(from start: Int64, in zone: TimeZoneRules) -> Int64? {
        var time = start
        while time < start + Self.horizon {
            let period = zone.period(at: time)
            var local = time + period.offset
            if isFixedTime, let change = period.start {
                let before = change + zone.period(at: change - 1).offset
                // A time that the clock has skipped runs right after the gap, and one that it repeats has run already.
                if time == change, before < local, firstLocal(from: before) ?? .max < local { return time }
                local = max(local, before)
            }
            guard let found = firstLocal(from: local) else { return nil }
            guard let end = period.end, found - period.offset >= end else { return found - period.offset }
            // A near change may turn the clock back to times that the search has passed. Later ones matter only close to `found`.
            time = end < time + 3 * Self.day ? end : max(end, found - 2 * Self.day)
        }
        return nil
    }

    /// The first matching time from `start` on, on a clock without daylight saving.
    func firstLocal(from start: Int64) -> Int64? {
        var number = start.floorDivided(by: Self.day)
        var second = start - start.floorDivided(by: Self.day) * Self.day
        while number * Self.day < start + Self.horizon {
            let (year, month, day) = JobTimestamp.civil(days: number)
            let length = RFC3339.daysOf(month, year)
            guard months.has(UInt64(month)) else {
                number = number + length - day + 1
                second = 0
                continue
            }
            let isDay = days.has(UInt64(day)) || days.has(0) && day == length
            let isWeekday = weekdays.has(UInt64(number.weekday))
            if takesEitherDay ? isDay || isWeekday : isDay && isWeekday, let found = firstOfDay(from: second) {
                return number * Self.day + found
            }
            number = number + 1
            second = 0
        }
        return nil
    }

    /// The number of times in a range, counted a day at a time.
    func count(in range: Range<Int64>, in zone: TimeZoneRules) -> Int64 {
        var start = range.lowerBound
        var count = 0 as Int64
        while let time = first(from: start, in: zone), time < range.upperBound {
            let period = zone.period(at: time)
            guard time != period.start else {
                // It may stand for a time that the clock has skipped, and so match no field.
                start = time + 1
                count = count + 1
                continue
            }
            let midnight = (time + period.offset).floorDivided(by: Self.day) * Self.day - period.offset
            start = min(midnight + Self.day, period.end ?? .max, range.upperBound)
            count += countOfDay(before: start - midnight) - countOfDay(before: time - midnight)
        }
        return count
    }

    private func countOfDay(before end: Int64) -> Int64 {
        var count = 0
        var matches = true
        for (bits, value) in [(hours, end / 3600), (minutes, end / 60 % 60), (seconds, end % 60)] {
            let earlier: UInt64 = matches ? bits & ~(UInt64.max << value) : 0
            count = count * bits.nonzeroBitCount + earlier.nonzeroBitCount
            matches = matches && bits.has(UInt64(value))
        }
        return Int64(count)
    }

    private func firstOfDay(from start: Int64) -> Int64? {
        func first(_ bits: UInt64, from value: Int64) -> Int64? {
            bits >> value == 0 ? nil : value + Int64((bits >> value).trailingZeroBitCount)
        }
        var time = start
        while let hour = first(hours, from: time / 3600) {
            time = max(time, hour * 3600)
            guard let minute = first(minutes, from: time / 60 % 60) else {
                time = (hour + 1) * 3600
                continue
            }
            let minuteStart = hour * 3600 + minute * 60
            if let second = first(seconds, from: max(0, time - minuteStart)) { return minuteStart + second }
            time = minuteStart + 60
        }
        return nil
    }
}

extension Int64 {
    func floorDivided(by divisor: Int64) -> Int64 { (self - (self % divisor + divisor) % divisor) / divisor }

    /// The weekday of this day since 1970-01-01, a Thursday; 0 for Sunday.
    var weekday: Int64 { (self % 7 + 11) % 7 }
}
