import BoardRules
import NIOCore
import NIOHTTP1
import Testing

@testable import JobboardLab

/// The clients of HTTP that `jobboard-lab http` runs must notice what is wrong, and must not be confused by how bytes arrive.
struct HTTPCrowdTests {
    private static let text =
        "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nabc"
        + "HTTP/1.1 503 Service Unavailable\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nde\r\nA\r\n0123456789\r\n0\r\n\r\n"

    @Test(arguments: [1, 2, 7, 1000])
    func `responses are read however their bytes arrive`(size: Int) {
        var statuses = [UInt]()
        var body = [UInt8]()
        var ends = 0
        let decoder = ResponseDecoder()
        for _ in 1...2 { decoder.expectResponse() }
        let bytes = Array(Self.text.utf8)
        for start in stride(from: 0, to: bytes.count, by: size) {
            #expect(decoder.add(Array(bytes[start..<min(start + size, bytes.count)])))
            while let part = decoder.next() {
                switch part {
                case .head(let head): statuses.append(head.status.code)
                case .body(let more): body += more.readableBytesView
                case .end: ends += 1
                }
            }
        }
        #expect(statuses == [200, 503] && String(decoding: body, as: UTF8.self) == "abcde0123456789" && ends == 2)
        #expect(!decoder.add(Array("no HTTP\r\n".utf8)))
    }

    private static func head(_ status: Int) -> HTTPClientResponsePart {
        .head(HTTPResponseHead(version: .http1_1, status: HTTPResponseStatus(statusCode: status)))
    }

    private static func event(_ position: Int, _ kind: String = "POSTED") -> HTTPClientResponsePart {
        .body(ByteBuffer(string: "event: \(kind)\nid: a0.\(position)\ndata: {\"position\":\(position)}\n\n"))
    }

    @Test func `a reader goes on behind the last message, and notices an event that it had before`() {
        var talk = EventTalk(board: "b", after: 5)
        #expect(talk.take(Self.head(200)) == .goOn && !talk.isFollowing)
        _ = talk.take(.body(ByteBuffer(string: "retry: 1500\n\n")))
        for part in [Self.event(5, "bookmark"), Self.event(6), Self.event(8), Self.event(9, "bookmark")] { _ = talk.take(part) }
        #expect(talk.isFollowing && talk.events == 2 && talk.repeated == 0)
        #expect(talk.take(.end(nil)) == .moveOn && talk.request.contains("\r\nLast-Event-ID: a0.9\r\n"))
        _ = talk.take(Self.event(8))
        #expect(talk.repeated == 1)
        #expect(talk.take(Self.head(503)) == .moveOn)
    }

    @Test func `a claim keeps its key until it has a job`() {
        var talk = ClaimTalk(board: "b", who: "w")
        let first = talk.request
        func answer(_ status: Int, _ body: String) -> CrowdReaction {
            _ = talk.take(Self.head(status))
            _ = talk.take(.body(ByteBuffer(string: body)))
            return talk.take(.end(nil))
        }
        #expect(answer(503, "{}") == .moveOn && talk.request == first)
        #expect(answer(200, #"{"jobs":[]}"#) == .ask && talk.request == first)
        let id = JobID.random()
        #expect(answer(200, #"{"jobs":[{"uuid":"\#(id)"}]}"#) == .ask && talk.request != first)
        #expect(talk.takeJobs() == [id] && talk.takeJobs().isEmpty)
    }
}
