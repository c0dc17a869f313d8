import BoardRules
import BoardState
import NodeEngine
import NodeServer
import Simulation
import WireFormat

extension FuzzTarget {
    /// Compares the JSON reader with the board's own JSON check, and with the writer.
    static let json = FuzzTarget("json") { text in
        guard let value = try? JSONReader.read(text) else {
            // The grammar allows unpaired surrogates (RFC 8259, section 8.2). The reader, which decodes them into text, does not.
            let hasSurrogate = String(decoding: text, as: UTF8.self).lowercased().contains("\\ud")
            hold(hasSurrogate || !JSONSyntax.isValid(text), "the board accepts JSON that the reader refuses")
            return
        }
        hold(JSONSyntax.isValid(text), "the reader accepts JSON that the board refuses")
        checkMembers(of: text, value)
        var writer = JSONWriter()
        writer.value(value)
        let again = try? JSONReader.read(writer.bytes)
        hold(again.map { $0.sameContent(as: value) } ?? false, "a value changes in a round trip")
    }

    /// The rules take checkpoints apart without building values.
    private static func checkMembers(of text: [UInt8], _ value: JSONValue) {
        guard let members = JSONMember.all(in: text) else { return hold(value.members == nil, "an object has no members") }
        let again = try? JSONReader.read(JSONMember.object(members))
        hold(again.map { $0.sameContent(as: value) } ?? false, "an object changes when it is taken apart")
    }

    static let jobJSON = FuzzTarget("job-json") { text in
        guard let job = try? NewJobJSON.read(text, otherwise: JobID(high: 1, low: 2)) else { return }
        hold(job.details.isEmpty || JSONSyntax.isValid(job.details), "details are not valid JSON")
        let call = SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 1, command: .post(board: "b", jobs: [job]))
        let back = try? CommandCodec.encode([call]).withUnsafeBytes { try CommandCodec.decode($0, count: 1) }
        // `RequestBounds` lets no name be decoded that is over twice the board's limit.
        if call.command.facts.longestName > 2 * BoardLimits().nameBytes {
            return hold(back == nil, "a name over the bound is decoded")
        }
        hold(back == [call], "a job changes in a round trip")
    }

    /// Timestamps and UUIDs.
    static let texts = FuzzTarget("texts", maximumBytes: 64) { bytes in
        let text = String(decoding: bytes, as: UTF8.self)
        // An offset can move a time slightly beyond the years that the format can express.
        if let time = RFC3339.parse(text), (-62_167_219_200_000...253_402_300_799_999).contains(time.milliseconds) {
            hold(RFC3339.parse(RFC3339.text(time)) == time, "\(text) changes in a round trip")
        }
        if let id = JobID(text) { hold(JobID(id.description) == id, "\(text) changes in a round trip") }
    }

    static let filter = FuzzTarget("filter", maximumBytes: 256) { bytes in
        guard let filter = try? JobFilter(String(decoding: bytes, as: UTF8.self)) else { return }
        hold((try? JobFilter(filter.description)) == filter, "\(filter) changes in a round trip")
    }

    /// A cron expression, optionally followed by a line break and a time zone file.
    static let cron = FuzzTarget("cron", maximumBytes: 1024) { bytes in
        let parts = bytes.split(separator: UInt8(ascii: "\n"), maxSplits: 1, omittingEmptySubsequences: false).map(Array.init)
        var planner = SchedulePlanner { _ in parts.last }
        let timing = Schedule.Timing.cron(String(decoding: parts[0], as: UTF8.self), timeZone: parts.count > 1 ? "Zone" : "UTC")
        let now = JobTimestamp(milliseconds: 1_800_000_000_000)
        guard case .times(let found)? = try? planner.answer(.times(timing, count: 5), on: "b", in: BoardMachine(), at: now)
        else { return }
        hold(zip([now] + found.times, found.times).allSatisfy(<), "the times of a schedule don't rise")
    }

    /// Reads and writes a history, and runs the linearizability checker on it.
    static let history = FuzzTarget("history") { bytes in
        var history: [Simulation.Operation] = []
        for line in bytes.split(separator: UInt8(ascii: "\n")) {
            guard let operation = try? HistoryText.read(Array(line)) else { continue }
            var writer = JSONWriter()
            HistoryText.append(operation, to: &writer)
            let back = try? HistoryText.read(writer.bytes)
            hold(back == operation, "\(operation) changes in a round trip")
            history.append(operation)
        }
        for slack in [nil, 0, 2_000_000] as [UInt64?] {
            var checker = LinearizabilityChecker(clockSlack: slack)
            checker.effort = 2000
            let verdict = checker.check(history)
            hold(verdict.operations == history.count, "operations are missing")
        }
    }

    static let config = FuzzTarget("config") { text in
        guard let configuration = try? ClusterConfiguration.read(text) else { return }
        hold((1...ClusterConfiguration.maxNodes).contains(configuration.nodes.count), "\(configuration.nodes.count) nodes")
        hold(Set(configuration.nodes.map(\.id)).count == configuration.nodes.count, "two nodes with one number")
        hold(configuration.segmentBytes % 4096 == 0, "segments of \(configuration.segmentBytes) bytes")
        hold(configuration.clientAddresses.count == configuration.nodes.count, "a node without an address")
    }
}

extension JSONWriter {
    fileprivate mutating func value(_ value: JSONValue) {
        switch value.content {
        case .null: null()
        case .bool(let bool): self.bool(bool)
        case .number(let text): raw(Array(text.utf8))
        case .string(let text): string(text)
        case .array(let items):
            beginArray()
            for item in items { self.value(item) }
            endArray()
        case .object(let members):
            beginObject()
            for member in members {
                key(member.name)
                self.value(member.value)
            }
            endObject()
        }
    }
}

extension JSONValue {
    /// Equal values, regardless of their positions in the text.
    fileprivate func sameContent(as other: JSONValue) -> Bool {
        switch (content, other.content) {
        case (.array(let mine), .array(let others)):
            mine.count == others.count && zip(mine, others).allSatisfy { $0.sameContent(as: $1) }
        case (.object(let mine), .object(let others)):
            mine.count == others.count
                && zip(mine, others).allSatisfy { $0.name == $1.name && $0.value.sameContent(as: $1.value) }
        default: content == other.content
        }
    }
}
