extension JobTimestamp: CustomStringConvertible {
    /// The years 0 to 9999, in milliseconds. RFC 3339 can't express other times.
    private static let printable: ClosedRange<Int64> = -62_167_219_200_000...BoardLimits.lastMoment.milliseconds

    /// RFC 3339 in UTC with milliseconds, such as `2025-03-01T12:00:00.250Z`. Times outside the years 0 to 9999 are given in
    /// milliseconds.
    public var description: String { Self.printable.contains(milliseconds) ? rfc3339 : "\(milliseconds) ms" }

    /// RFC 3339 in UTC with milliseconds, clamped to the years 0 to 9999.
    package var rfc3339: String {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(24)
        appendRFC3339(to: &bytes)
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Appends the bytes of `rfc3339`.
    package func appendRFC3339(to output: inout [UInt8]) {
        let dayLength: Int64 = 86_400_000
        let moment = min(max(milliseconds, Self.printable.lowerBound), Self.printable.upperBound)
        let ofDay = (moment % dayLength + dayLength) % dayLength
        let (year, month, day) = Self.civil(days: (moment - ofDay) / dayLength)
        Self.append(year, digits: 4, then: "-", to: &output)
        Self.append(month, digits: 2, then: "-", to: &output)
        Self.append(day, digits: 2, then: "T", to: &output)
        Self.append(ofDay / 3_600_000, digits: 2, then: ":", to: &output)
        Self.append(ofDay / 60_000 % 60, digits: 2, then: ":", to: &output)
        Self.append(ofDay / 1000 % 60, digits: 2, then: ".", to: &output)
        Self.append(ofDay % 1000, digits: 3, then: "Z", to: &output)
    }

    /// Converts days since 1970-01-01 to a Gregorian date. Years start in March, so that the leap day is the last day of a year.
    /// Eras of 400 years all have 146,097 days.
    package static func civil(days: Int64) -> (year: Int64, month: Int64, day: Int64) {
        let shifted = days + 719_468  // Days since 0000-03-01.
        let era = (shifted >= 0 ? shifted : shifted - 146_096) / 146_097
        let ofEra = shifted - era * 146_097
        let yearOfEra = (ofEra - ofEra / 1460 + ofEra / 36_524 - ofEra / 146_096) / 365
        let ofYear = ofEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let fromMarch = (5 * ofYear + 2) / 153
        let month = fromMarch < 10 ? fromMarch + 3 : fromMarch - 9
        return (yearOfEra + era * 400 + (month <= 2 ? 1 : 0), month, ofYear - (153 * fromMarch + 2) / 5 + 1)
    }

    private static func append(_ value: Int64, digits: Int, then end: Unicode.Scalar, to output: inout [UInt8]) {
        var unit: Int64 = digits == 4 ? 1000 : digits == 3 ? 100 : 10
        while unit > 0 {
            output.append(UInt8(ascii: "0") + UInt8(value / unit % 10))
            unit /= 10
        }
        output.append(UInt8(ascii: end))
    }
}
