extension RangeSet<UInt64> {
    private static var maxListed: Int { 4 }

    /// Such as "position 7", or "positions 1 to 5, 9 to 12". Of many ranges it names the first ones and the end.
    var asPositions: String {
        let all = ranges.map { $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound) to \($0.upperBound - 1)" }
        guard let last = ranges.last else { return "no positions" }
        let noun = all.count == 1 && last.count == 1 ? "position " : "positions "
        guard all.count > Self.maxListed + 1 else { return noun + all.joined(separator: ", ") }
        let listed = all.prefix(Self.maxListed).joined(separator: ", ")
        return "\(noun)\(listed) and \(all.count - Self.maxListed) more ranges up to \(last.upperBound - 1)"
    }
}
