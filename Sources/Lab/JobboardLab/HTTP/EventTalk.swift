import NIOCore
import NIOHTTP1

/// Reads a board's events as Server-Sent Events, and goes on behind the last one seen after each interruption.
struct EventTalk: CrowdTalk {
    private static let bookmark = Array("event: bookmark\n".utf8)
    private static let id = Array("id: a0.".utf8)

    let board: String
    /// The position of the last message.
    private(set) var last: UInt64
    private(set) var events = 0
    /// Events that came a second time, or too late.
    private(set) var repeated = 0
    /// Over the positions of all events in order: readers that saw the same have the same.
    private(set) var digest: UInt64 = 0
    /// The stream has begun since it connected.
    private(set) var isFollowing = false
    private var text: [UInt8] = []

    /// - Parameter position: reads the events after this one.
    init(board: String, after position: UInt64) {
        self.board = board
        last = position
    }

    var request: String {
        "GET /v1/boards/\(board)/events HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n"
            + "Last-Event-ID: a0.\(last)\r\n\r\n"
    }

    mutating func take(_ part: HTTPClientResponsePart) -> CrowdReaction {
        switch part {
        case .head(let head):
            text = []
            isFollowing = false
            return head.status == .ok ? .goOn : .moveOn
        case .body(let bytes):
            text += bytes.readableBytesView
            // `firstRange(of:)` would cost more than the node spends on a message.
            while let end = text.indices.dropFirst().first(where: { text[$0] == 10 && text[$0 - 1] == 10 }) {
                take(lines: text[..<(end - 1)])
                text.removeFirst(end + 1)
            }
            return .goOn
        case .end:
            isFollowing = false
            return .moveOn
        }
    }

    private mutating func take(lines: ArraySlice<UInt8>) {
        guard let line = lines.split(separator: 10).first(where: { $0.starts(with: Self.id) }),
            let position = UInt64(String(decoding: line.dropFirst(Self.id.count), as: UTF8.self))
        else { return }
        isFollowing = true
        if !lines.starts(with: Self.bookmark) {
            if position <= last { repeated += 1 }
            events += 1
            digest = digest &* 31 &+ position
        }
        last = max(last, position)
    }
}
