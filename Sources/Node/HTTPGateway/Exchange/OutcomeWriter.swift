import BoardRules
import Jobboard
import WireFormat

/// Writes the outcomes of an exchange, claimed jobs and minimal answers straight to bytes. `Schemas.outcome` describes them.
struct OutcomeWriter {
    private(set) var bytes: [UInt8] = []
    /// The start of the last time's text, such as `"2026-03-01T`. Nearly all times of an answer have the same.
    private var date: (day: Int64, text: [UInt8]) = (-1, [])

    init(capacity: Int = 224) { bytes.reserveCapacity(capacity) }

    /// With room for these outcomes, since growing copies all that was written.
    init(for outcomes: [Outcome]) {
        var capacity = 992 + 128 * outcomes.count
        for case .claimed(let jobs) in outcomes { capacity = jobs.indices.reduce(capacity) { $0 + 680 + jobs[$1].details.count } }
        self.init(capacity: capacity)
    }

    /// An object with one array. `start`: its text up to the first item.
    mutating func list(_ start: StaticString, count: Int, _ item: (inout OutcomeWriter, Int) -> Void) {
        add(start)
        for index in 0..<count {
            if index > 0 { add(",") }
            item(&self, index)
        }
        add("]}")
    }

    mutating func write(_ outcome: Outcome, of command: Command, returnsJob: Bool) {
        switch (outcome, command) {
        case (.created(let position, let time), .post(_, let sent)):
            list(#"{"posted":["#, count: sent.count) { $0.write(new: sent[$1].id, position + UInt64($1), time) }
        case (.posted(let jobs, let duplicates), .post(_, let sent)) where jobs.count == sent.count:
            list(#"{"posted":["#, count: jobs.count) { $0.write(posted: jobs[$1], duplicate: duplicates[$1], sent: sent[$1]) }
        case (.claimed(let jobs), _): write(claimed: jobs)
        case (.changed(let job), _) where returnsJob:
            add(#"{"job":"#)
            write(job)
            add("}")
        case (.changed(let job), _): write(stateOf: job)
        default: write(Problem(refusing: outcome))
        }
    }

    mutating func write(claimed jobs: [Job]) { list(#"{"jobs":["#, count: jobs.count) { $0.write(jobs[$1]) } }

    mutating func write(_ problem: Problem) {
        add(#"{"error":"#)
        bytes += Self.general { $0.write(problem) }
        add("}")
    }

    /// What the caller lacks of a job that it has posted.
    mutating func write(posted job: Job, duplicate: Bool, sent: NewJob) {
        guard !duplicate else { return bytes += Self.general { $0.write(job, duplicate: true) } }
        guard !sent.isTakenVerbatim || job.isGone else { return write(new: job.id, job.position, job.createdOn) }
        var bare = job
        bare.details = []
        var text = Self.general { $0.write(bare) }
        // Quotes in the texts before it are escaped, so the first match is the key.
        let key = Array(#","details":null"#.utf8)
        if let start = text.indices.first(where: { text[$0] == key[0] && text[$0...].starts(with: key) }) {
            text.removeSubrange(start..<start + key.count)
        }
        bytes += text
    }

    mutating func write(_ job: Job, warnings: [String]) {
        write(job)
        bytes.removeLast()
        list(#","warnings":["#, count: warnings.count) { $0.add("", warnings[$1]) }
    }

    /// What the caller lacks of a job whose claim it has extended or ended.
    mutating func write(stateOf job: Job) {
        add(#"{"state":"#, job.state.name)
        let followUps = job.followUps
        if !followUps.isEmpty {
            for index in followUps.indices { add(index == 0 ? #","follow_ups":["# : ",", followUps[index]) }
            add("]")
        }
        if job.lostSignals > 0 { add(#","lost_signals":"#, UInt64(job.lostSignals)) }
        if let end = job.leaseUntil { add(#","lease_until":"#, end) }
        add("}")
    }

    /// The same bytes as `JobField.all` gives, without a call for each field. Jobs with rare fields go by that table.
    mutating func write(_ job: Job) {
        guard !job.isGone, !job.isPartial, job.rare.map(Self.isUsual) ?? true else {
            return bytes += Self.general { $0.write(job) }
        }
        add(#"{"uuid":"#, job.id)
        add(#","board":"#, job.board)
        add(#","name":"#, job.name)
        add(#","state":"#, job.state.name)
        add(#","priority":"#, job.priority.name)
        add(#","details":"#, json: job.details)
        add(#","book":null,"created_on":"#, job.createdOn)
        add(#","last_modified":"#, job.lastModified)
        add(#","position":"#, job.position > 0 ? job.position : nil)
        add(#","owner":"#, job.owner)
        add(#","fence":"#, job.fence)
        add(#","lease_until":"#, job.leaseUntil)
        add(#","session":"#, job.session)
        add(#","not_before":null,"expires_on":null,"key":null,"claims":"#, UInt64(job.claimCount))
        add(#","failures":"#, UInt64(job.failureCount))
        add(#","max_failures":"#, job.rare?.values.maxFailures.map(UInt64.init))
        add(#","last_failure":null,"result":"#, json: job.result ?? [])
        add(#","lost_claims":"#, UInt64(job.lostClaimCount))
        add(#","max_lost_claims":"#, job.rare?.values.maxLostClaims.map(UInt64.init))
        add(#","tags":["#)
        for (index, tag) in job.tags.enumerated() { add(index == 0 ? "" : ",", tag) }
        add(#"],"progress":null,"last_progress":null,"traceparent":"#, job.traceparent)
        add(#","key_until":null,"follow_ups":[]"#)
        if let lease = job.leaseMilliseconds { add(#","lease_ms":"#, UInt64(lease)) }
        if job.isMaxFailuresDefault { add(#","max_failures_is_default":true"#) }
        if job.ownerSeesRaces { add(job.ownerKnowsAttempts ? #","steps_version":3"# : #","steps_version":2"#) }
        if let start = job.claimedOn { add(#","claimed_on":"#, start) }
        add("}")
    }

    /// Whether it has no other fields than those that `write` knows.
    private static func isUsual(_ rare: RareFields) -> Bool {
        var rest = rare.values
        rest.maxFailures = nil
        rest.result = nil
        rest.lostClaims = 0
        rest.claimedOn = nil
        rest.maxLostClaims = nil
        rest.tags = []
        rest.traceparent = nil
        rest.leaseMilliseconds = nil
        rest.isMaxFailuresDefault = false
        return rest == RareFields.Values()
    }

    private mutating func write(new id: JobID, _ position: UInt64, _ time: JobTimestamp) {
        add(#"{"uuid":"#, id)
        add(#","position":"#, position)
        add(#","created_on":"#, time)
        add("}")
    }

    private static func general(_ write: (inout JSONWriter) -> Void) -> [UInt8] {
        var writer = JSONWriter(keepsLineBreaks: true, capacity: 992)
        write(&writer)
        return writer.bytes
    }

    // MARK: Values, each after a fixed text

    @inline(__always)
    private mutating func add(_ text: StaticString) { text.withUTF8Buffer { bytes.append(contentsOf: $0) } }

    private mutating func add(_ label: StaticString, json: [UInt8]) {
        add(label)
        if json.isEmpty { add("null") } else { bytes += json }
    }

    private mutating func add(_ label: StaticString, _ text: String?) {
        add(label)
        guard let text else { return add("null") }
        var copy = text
        copy.withUTF8 { utf8 in
            guard utf8.allSatisfy({ $0 >= 0x20 && $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") }) else {
                return bytes += Self.general { $0.string(text) }
            }
            bytes.append(UInt8(ascii: "\""))
            bytes.append(contentsOf: utf8)
            bytes.append(UInt8(ascii: "\""))
        }
    }

    private mutating func add(_ label: StaticString, _ number: UInt64?) {
        add(label)
        guard var rest = number else { return add("null") }
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 20) { text in
            var start = 20
            repeat {
                start -= 1
                text[start] = UInt8(ascii: "0") + UInt8(rest % 10)
                rest /= 10
            } while rest > 0
            bytes.append(contentsOf: UnsafeBufferPointer(rebasing: text[start..<20]))
        }
    }

    private mutating func add(_ label: StaticString, _ id: JobID) {
        add(label)
        fill(#""00000000-0000-0000-0000-000000000000""#) { text in
            let hex: StaticString = "0123456789abcdef"
            func put(_ value: UInt64, _ range: Range<Int>) {
                var rest = value
                for offset in range.reversed() { (text[offset], rest) = (hex.utf8Start[Int(rest & 15)], rest &>> 4) }
            }
            put(id.high >> 32, 1..<9)
            put(id.high >> 16, 10..<14)
            put(id.high, 15..<19)
            put(id.low >> 48, 20..<24)
            put(id.low, 25..<37)
        }
    }

    private mutating func add(_ label: StaticString, _ time: JobTimestamp?) {
        add(label)
        guard let time else { return add("null") }
        guard time.milliseconds >= 0, time <= BoardLimits.lastMoment else { return bytes += Self.general { $0.write(time) } }
        let (day, ofDay) = time.milliseconds.quotientAndRemainder(dividingBy: 86_400_000)
        if day != date.day { date = (day, Array(Self.general { $0.write(time) }.prefix(12))) }
        bytes += date.text
        fill(#"00:00:00.000Z""#) { text in
            func put(_ value: Int64, _ offset: Int) {
                text[offset] += UInt8(value / 10)
                text[offset + 1] += UInt8(value % 10)
            }
            put(ofDay / 3_600_000, 0)
            put(ofDay / 60_000 % 60, 3)
            put(ofDay / 1000 % 60, 6)
            put(ofDay % 1000 / 10, 9)
            text[11] += UInt8(ofDay % 10)
        }
    }

    /// Adds a pattern, and lets `digits` change it.
    @inline(__always)
    private mutating func fill(_ pattern: StaticString, _ digits: (UnsafeMutableBufferPointer<UInt8>) -> Void) {
        let start = bytes.count
        add(pattern)
        bytes.withUnsafeMutableBufferPointer { digits(UnsafeMutableBufferPointer(rebasing: $0[start...])) }
    }
}
