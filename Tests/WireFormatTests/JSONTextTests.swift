import BoardRules
import Testing
import WireFormat

/// The JSON that scripts parse: every key, the order of keys, and `null` for missing values.
struct JSONTextTests {
    private func text(_ write: (inout JSONWriter) -> Void) -> String {
        var writer = JSONWriter()
        write(&writer)
        return writer.text
    }

    @Test func `a job with nothing optional has every key as null`() {
        #expect(
            text { $0.write(GoldenSamples.bareJob) } == #"{"uuid":"00112233-4455-4677-8899-aabbccddeeff","board":"d","name":"n","#
                + #""state":"UNCLAIMED","priority":"NORMAL","details":null,"book":null,"created_on":"1970-01-01T00:00:01.000Z","#
                + #""last_modified":"1969-12-31T23:59:59.999Z","position":7,"owner":null,"fence":null,"lease_until":null,"#
                + #""session":null,"not_before":null,"expires_on":null,"key":null,"claims":0,"failures":0,"max_failures":null,"#
                + #""last_failure":null,"result":null,"lost_claims":0,"max_lost_claims":null,"tags":[],"#
                + #""progress":null,"last_progress":null,"traceparent":null,"key_until":null,"follow_ups":[]}"#)
    }

    @Test func `a job with everything shows everything`() {
        #expect(
            text { $0.write(GoldenSamples.fullJob, duplicate: true) }
                == #"{"uuid":"00112233-4455-4677-8899-aabbccddeeff","board":"d","name":"n","state":"CLAIMED","#
                + #""priority":"VERY_LOW","details":{},"book":{"uuid":"00112233-4455-4677-8899-aabbccddeeff","name":"b"},"#
                + #""created_on":"1970-01-01T00:00:01.000Z","last_modified":"1970-01-01T00:00:02.000Z","position":7,"owner":"w","#
                + #""fence":9,"lease_until":"1970-01-01T00:00:03.000Z","session":null,"#
                + #""not_before":"1970-01-01T00:00:00.001Z","expires_on":"1970-01-01T00:00:00.002Z","key":"k","#
                + #""claims":2,"failures":1,"max_failures":4,"#
                + #""last_failure":"f","result":[],"lost_claims":5,"max_lost_claims":6,"tags":["a","b"],"#
                + #""progress":1,"last_progress":2,"traceparent":"t","key_until":"ended","#
                + #""follow_ups":["00112233-4455-4677-8899-aabbccddeeff"],"lease_ms":3,"duplicate":true}"#)
    }

    @Test func `what is not known of a job that is gone is null`() {
        var job = Job(
            id: GoldenSamples.id, board: "d", name: "", details: [], priority: .normal, createdOn: JobTimestamp(milliseconds: 0),
            position: 0, state: .claimed, lastModified: JobTimestamp(milliseconds: 0), owner: "w", fence: 9)
        job.isPartial = true
        job.isGone = true
        #expect(
            text { $0.write(job) } == #"{"uuid":"00112233-4455-4677-8899-aabbccddeeff","board":"d","name":null,"#
                + #""state":"CLAIMED","priority":null,"details":null,"book":null,"created_on":null,"last_modified":null,"#
                + #""position":null,"owner":"w","fence":9,"lease_until":null,"session":null,"not_before":null,"#
                + #""expires_on":null,"key":null,"claims":null,"failures":null,"max_failures":null,"last_failure":null,"#
                + #""result":null,"lost_claims":null,"max_lost_claims":null,"tags":[],"progress":null,"last_progress":null,"#
                + #""traceparent":null,"key_until":null,"follow_ups":[],"partial":true,"gone":true}"#)
    }

    @Test func `sessions and entities are objects`() {
        let session = SessionSummary(
            number: 7, worker: "w", ttlMilliseconds: 30_000, claims: 2, openedOn: JobTimestamp(milliseconds: 0))
        #expect(
            text { $0.write(session) }
                == #"{"session":7,"who":"w","ttl_ms":30000,"claims":2,"opened_on":"1970-01-01T00:00:00.000Z","silent_ms":null}"#)
        let entity = Entity(
            NewEntity(kind: "worker", name: "w", details: Array("[1]".utf8)), session: 7, worker: "h",
            registeredOn: JobTimestamp(milliseconds: 0))
        #expect(
            text { $0.write(entity) } == #"{"kind":"worker","name":"w","board":null,"session":7,"who":"h","#
                + #""registered_on":"1970-01-01T00:00:00.000Z","details":[1]}"#)
    }

    @Test func `an event is one line`() {
        let paused = JobEvent(
            position: 6, kind: .posted, time: JobTimestamp(milliseconds: 0), board: "d", job: GoldenSamples.id, name: "a\nb")
        let lines = text {
            $0.write(GoldenSamples.event)
            $0.endLine()
            $0.write(paused)
            $0.endLine()
        }
        let id = GoldenSamples.id
        #expect(
            lines == #"{"position":5,"event":"FAILED","at":"1970-01-01T00:00:01.000Z","board":"d","uuid":"\#(id)","#
                + #""job":"\#(id)","name":"n","owner":"w","fence":9,"failure":"f","cursor":"a0.5"}"# + "\n"
                + #"{"position":6,"event":"POSTED","at":"1970-01-01T00:00:00.000Z","board":"d","uuid":"\#(id)","#
                + #""job":"\#(id)","name":"a\nb","owner":null,"fence":null,"failure":null,"cursor":"a0.6"}"# + "\n")
    }

    @Test func `an event of a whole board has no job, and says what is paused`() {
        let event = JobEvent(
            position: 6, kind: .paused, time: JobTimestamp(milliseconds: 0), board: "d", job: nil, name: nil, flow: .claims)
        #expect(
            text { $0.write(event) } == #"{"position":6,"event":"PAUSED","at":"1970-01-01T00:00:00.000Z","board":"d","#
                + #""uuid":null,"job":null,"name":null,"owner":null,"fence":null,"failure":null,"in":false,"out":true,"#
                + #""cursor":"a0.6"}"#
        )
    }

    @Test func `a board shows its pauses and settings`() {
        #expect(
            text { $0.write(GoldenSamples.boardStatus) }
                == #"{"board":"d","unclaimed":5,"ready":3,"claimed":2,"complete":300,"trashed":1,"#
                + #""ready_since":"1970-01-01T00:00:01.000Z","paused_names":0,"paused":{"in":false,"out":true},"#
                + #""groups":0,"limited":0,"dependent":0,"schedules":0,"#
                + #""pauses":[{"name":null,"in":false,"out":true,"reason":"r","#
                + #""since":"1970-01-01T00:00:01.000Z","until":"1970-01-01T00:00:02.000Z"}],"#
                + #""settings":{"keep_complete":1,"keep_complete_bytes":300,"keep_complete_ms":2,"keep_trashed_ms":3,"#
                + #""first_backoff_ms":4,"longest_backoff_ms":5,"max_jobs":null,"retry_order":null}}"#)
    }

    @Test func `an error says its code message outcome and owner`() {
        #expect(
            text { $0.write(JobboardError(.unclaimable, "held by \"w1\"", owner: "w1")) }
                == #"{"error":{"code":"unclaimable","message":"held by \"w1\"","outcome":"not_applied","owner":"w1"}}"#)
        #expect(
            text { $0.write(JobboardError(.unavailable, "m", outcome: .unknown)) }
                == #"{"error":{"code":"unavailable","message":"m","outcome":"unknown","owner":null}}"#)
    }

    @Test func `a status shows the node and its members`() {
        #expect(
            text { $0.write(GoldenSamples.status) }
                == #"{"cluster":"c","node":1,"role":"leader","leader":1,"term":2,"last_index":3,"commit":4,"applied":5,"#
                + #""position":6,"raw_bytes":7,"stored_bytes":8,"disk_bytes":9,"syncs":10,"sync_p99_microseconds":11,"#
                + #""unclaimed":12,"claimed":13,"complete":14,"trashed":15,"members":[{"node":1,"client_address":"h:1","#
                + #""reachable":true,"datagrams":true,"durable":16},{"node":2,"client_address":"h:2","reachable":true,"#
                + #""datagrams":false,"durable":0}],"snapshot_index":2,"snapshot_digest":"0000000000000000000000000000feed","#
                + #""headroom":"ample","cluster_headroom":"ample","read_only":false,"short_of_memory":false,"#
                + #""repair":{"missing_blocks":0,"unobtainable_blocks":0,"repaired_blocks":0,"repaired_snapshots":0,"#
                + #""unreadable_snapshots":0,"#
                + #""scrubbed_bytes":0,"scrub_rounds":0,"awaiting_peers":[],"reason":null},"budgets":{},"leader_changes":[],"#
                + #""history":null,"rivals":[]}"#)
    }

    @Test func `strings are escaped where they must be and nowhere else`() {
        let all = "\u{0}\u{1f}\u{8}\t\n\u{c}\r\"\\/\u{7f}é字😀\u{2028}"
        #expect(text { $0.string(all) } == #""\u0000\u001f\b\t\n\f\r\"\\/"# + "\u{7f}é字😀\u{2028}\"")
    }

    @Test func `every string comes back through the reader`() throws {
        var dice = Dice(seed: 30)
        for _ in 0..<500 {
            let one = dice.text()
            var writer = JSONWriter()
            writer.string(one)
            let back = try #require(JSONReader.read(writer.bytes).string)
            #expect(Array(back.utf8) == Array(one.utf8))
        }
    }

    @Test func `foreign JSON is kept byte for byte on one line`() {
        let json = "{ \"a\" :\r\n [1.50,\t2e3] }"
        #expect(text { $0.raw(Array(json.utf8)) } == "{ \"a\" :   [1.50,\t2e3] }")
        #expect(text { $0.raw([]) } == "null")
    }

    @Test func `jobs are JSON that any reader takes`() throws {
        var dice = Dice(seed: 31)
        for _ in 0..<300 {
            var job = dice.job()
            let details = Array(#"{"n":[1,{"x":null}]}"#.utf8)
            job = Job(
                id: job.id, board: job.board, name: job.name, details: details, priority: job.priority,
                createdOn: job.createdOn, position: job.position, state: job.state, lastModified: job.lastModified,
                owner: job.owner, fence: job.fence, leaseUntil: job.leaseUntil, claims: job.claimCount, failures: job.failureCount
            )
            var writer = JSONWriter()
            writer.write(job)
            let members = try #require(JSONReader.read(writer.bytes).members)
            let value = { (name: String) in members.first { $0.name == name }?.value }
            #expect(members.count == 30)
            #expect(value("name")?.string == job.name)
            #expect(value("fence")?.unsigned == job.fence)
            #expect(value("details").map { Array(writer.bytes[$0.range]) } == details)
        }
    }
}
