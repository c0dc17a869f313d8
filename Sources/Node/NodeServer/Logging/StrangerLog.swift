import Logging
import NodeEngine

/// Logs warnings that unknown clients and peers can cause. Each kind has a rate limit, and its fields are truncated, so that a
/// flood of invalid input does not flood the log.
///
/// Used on one event loop.
final class StrangerLog {
    enum Kind: Int, CaseIterable {
        case client
        case peerPort
        case peerStream
        case dialledPeer
        case datagram
        case shed
    }

    private let logger: Logger
    private let fieldBytes: Int
    private var limits: [LineLimit]

    init(logger: Logger, budgets: Budgets = Budgets()) {
        self.logger = logger
        fieldBytes = budgets[.strangerField]
        limits = Kind.allCases.map { _ in LineLimit(atOnce: budgets[.strangerLines]) }
    }

    func warning(_ kind: Kind, _ message: Logger.Message, _ metadata: @autoclosure () -> Logger.Metadata) {
        guard let suppressed = limits[kind.rawValue].take() else { return }
        var metadata = metadata().mapValues { Logger.MetadataValue.string(Self.cut("\($0)", to: fieldBytes)) }
        if suppressed > 0 { metadata[LogKey.suppressed] = "\(suppressed)" }
        logger.warning(message, metadata: metadata)
    }

    /// Truncates a text to at most `count` bytes of UTF-8, between characters, and marks the cut with "…".
    static func cut(_ text: String, to count: Int) -> String {
        guard text.utf8.count > count else { return text }
        var kept = ""
        var length = 0
        for scalar in text.unicodeScalars {
            length += UTF8.width(scalar)
            guard length <= count else { break }
            kept.unicodeScalars.append(scalar)
        }
        return kept + "…"
    }
}
