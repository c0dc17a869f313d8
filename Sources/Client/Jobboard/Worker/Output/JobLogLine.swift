import BoardRules

/// A line of a job's log.
package struct JobLogLine: Sendable, Encodable {
    package enum Level: String, Sendable, Encodable { case debug, info, warning, error }

    private let level: Level
    private var message: String
    private var logger: String?
    private var fields: [String: String]?

    package init(_ level: Level, _ message: String, logger: String? = nil, fields: [String: String] = [:]) {
        self.level = level
        self.message = message
        self.logger = logger
        self.fields = fields.isEmpty ? nil : fields
    }

    /// Cut so that it fits into a value.
    var json: [UInt8] {
        var line = self
        var length = Replay.limits.outputValueBytes
        while true {
            let json = (try? JSONCoding.encode(line, what: "a log line")) ?? []
            if json.count <= Replay.limits.outputValueBytes { return json }
            length /= 2
            line.message = JobLoop.shortened(message, to: length)
            line.logger = logger.map { JobLoop.shortened($0, to: length) }
            // Then their number or their names are the cause.
            line.fields = length < 256 ? nil : fields?.mapValues { JobLoop.shortened($0, to: length) }
        }
    }
}
