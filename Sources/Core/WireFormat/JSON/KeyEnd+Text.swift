package import BoardRules

/// `claimed`, `ended`, or a time as RFC 3339 writes it.
extension KeyEnd {
    package var text: String {
        switch self {
        case .claimed: "claimed"
        case .ended: "ended"
        case .time(let time): RFC3339.text(time)
        }
    }

    package init?(text: String) {
        switch Spelling.word(text) {
        case "claimed": self = .claimed
        case "ended": self = .ended
        default:
            guard let time = RFC3339.parse(text) else { return nil }
            self = .time(time)
        }
    }
}
