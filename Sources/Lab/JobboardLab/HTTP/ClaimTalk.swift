import BoardRules
import NIOCore
import NIOHTTP1
import WireFormat

/// Claims one job after another, and waits for each. A claim whose answer is lost is made again under its idempotency key.
struct ClaimTalk: CrowdTalk {
    let board: String
    let who: String
    /// The jobs that it was given, until they are taken.
    private(set) var jobs: [JobID] = []
    private var number = 1
    private var body: [UInt8] = []
    private var isGranted = false

    init(board: String, who: String) {
        self.board = board
        self.who = who
    }

    var request: String {
        let body = #"{"who":"\#(who)","wait_ms":50000,"lease_ms":3600000}"#
        return "POST /v1/boards/\(board)/claim HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
            + "Idempotency-Key: \(who)-\(number)\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
    }

    mutating func takeJobs() -> [JobID] {
        defer { jobs = [] }
        return jobs
    }

    mutating func take(_ part: HTTPClientResponsePart) -> CrowdReaction {
        switch part {
        case .head(let head):
            body = []
            isGranted = head.status == .ok
            return .goOn
        case .body(let bytes):
            body += bytes.readableBytesView
            return .goOn
        case .end:
            guard isGranted else { return .moveOn }
            let answer = try? JSONReader.read(body)
            let items = answer?.members?.first { $0.name == "jobs" }?.value.items ?? []
            let ids = items.compactMap { $0.members?.first { $0.name == "uuid" }?.value.string.flatMap { JobID($0) } }
            // An empty answer does not use the key up.
            if !ids.isEmpty { number += 1 }
            jobs += ids
            return .ask
        }
    }
}
