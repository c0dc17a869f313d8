/// Reads responses of HTTP/1.1 out of the bytes of a connection, piece by piece.
struct ResponseReader {
    enum Part: Equatable {
        case head(status: Int)
        case body([UInt8])
        case end
    }

    private enum Step {
        case head
        /// The number of bytes that are left of the body.
        case body(Int)
        case chunkSize
        case chunk(Int)
        case lastLine
    }

    private static let lineEnd: [UInt8] = [13, 10]

    private var bytes: [UInt8] = []
    private var start = 0
    private var step = Step.head

    mutating func add(_ more: [UInt8]) {
        bytes.removeFirst(start)
        start = 0
        bytes += more
    }

    /// Nil until more bytes have arrived.
    mutating func next() -> Part? {
        while true {
            switch step {
            case .head:
                guard let head = take(through: Self.lineEnd + Self.lineEnd) else { return nil }
                let lines = head.lowercased().split(separator: "\r\n")
                let length = lines.first { $0.hasPrefix("content-length:") }?.split(separator: " ").last.flatMap { Int($0) }
                step = lines.contains("transfer-encoding: chunked") ? .chunkSize : .body(length ?? 0)
                return .head(status: lines.first?.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0)
            case .body(0):
                step = .head
                return .end
            case .body(let rest):
                guard let part = take(atMost: rest) else { return nil }
                step = .body(rest - part.count)
                return .body(part)
            case .chunkSize:
                guard let line = take(through: Self.lineEnd) else { return nil }
                let size = line.split(separator: "\r\n").first.flatMap { Int($0, radix: 16) } ?? 0
                step = size == 0 ? .lastLine : .chunk(size)
            case .chunk(0):
                guard take(through: Self.lineEnd) != nil else { return nil }
                step = .chunkSize
            case .chunk(let rest):
                guard let part = take(atMost: rest) else { return nil }
                step = .chunk(rest - part.count)
                return .body(part)
            case .lastLine:
                guard take(through: Self.lineEnd) != nil else { return nil }
                step = .head
                return .end
            }
        }
    }

    private mutating func take(atMost count: Int) -> [UInt8]? {
        guard start < bytes.count else { return nil }
        let end = min(bytes.count, start + count)
        defer { start = end }
        return Array(bytes[start..<end])
    }

    private mutating func take(through end: [UInt8]) -> String? {
        guard let range = bytes[start...].firstRange(of: end) else { return nil }
        defer { start = range.upperBound }
        return String(decoding: bytes[start..<range.upperBound], as: UTF8.self)
    }
}
