/// What a pause stops: jobs that come onto a board, jobs that are given out, or both.
public struct BoardFlow: OptionSet, Hashable, Sendable {
    /// The bits that are used on the wire and in the log.
    public let rawValue: UInt8

    /// Creates a set from its bits.
    public init(rawValue: UInt8) {
        self.rawValue = rawValue
    }

    /// Posts. Follow-up jobs of a consume are let through.
    public static let posts = BoardFlow(rawValue: 1)
    /// Claims. Jobs that are claimed already go on.
    public static let claims = BoardFlow(rawValue: 2)

    /// Both.
    package static let all: BoardFlow = [.posts, .claims]
}
