import Jobboard

/// A value for one field of a post, in the form of each interface.
struct FieldSample: Sendable {
    let key: String
    let json: String
    /// Arguments of `jobboard post`.
    let arguments: [String]
    var environment: [String] = []
    let set: @Sendable (inout NewJob) -> Void
    /// Whether the library shows the value in the posted job.
    let arrived: @Sendable (Job) -> Bool

    static let id = JobID(high: 0x0192_f0c1_2f7a_4c3e, low: 0x9d7b_5a1e_0b6c_4d21)
    static let past = JobTimestamp(milliseconds: 1_577_836_800_000)
    private static let future = JobTimestamp(milliseconds: 4_102_444_800_000)
    private static let book = JobBook(uuid: JobID(high: 1, low: 2), name: "ledger")
    private static let trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
    private static let details = #"{"width":640}"#

    static let common: [FieldSample] = [
        FieldSample(
            key: "name", json: #""resize""#, arguments: ["resize"],
            set: { $0.name = "resize" }, arrived: { $0.name == "resize" }),
        FieldSample(
            key: "uuid", json: "\"\(id)\"", arguments: ["--uuid", "\(id)"], set: { $0.id = id }, arrived: { $0.id == id }),
        FieldSample(
            key: "details", json: details, arguments: ["--details", details],
            set: { $0.details = Array(details.utf8) }, arrived: { $0.details == Array(details.utf8) }),
        FieldSample(
            key: "priority", json: #""HIGH""#, arguments: ["--priority", "high"],
            set: { $0.priority = .high }, arrived: { $0.priority == .high }),
        FieldSample(
            key: "book", json: #"{"uuid":"\#(book.uuid)","name":"ledger"}"#, arguments: ["--book", "\(book.uuid):ledger"],
            set: { $0.book = book }, arrived: { $0.book == book }),
        FieldSample(
            key: "key", json: #""photo-7""#, arguments: ["--key", "photo-7"],
            set: { $0.key = "photo-7" }, arrived: { $0.key == "photo-7" }),
        FieldSample(
            key: "expires_after_ms", json: "10800000", arguments: ["--expires-after", "3h"],
            set: { $0.expiresAfter = .seconds(10_800) }, arrived: { $0.expiresOn == later($0, hours: 3) }),
        FieldSample(
            key: "lease_ms", json: "900000", arguments: ["--lease", "15m"],
            set: { $0.lease = .seconds(900) }, arrived: { $0.lease == .seconds(900) }),
        FieldSample(
            key: "max_run_ms", json: "1800000", arguments: ["--max-run", "30m"],
            set: { $0.maxRun = .seconds(1800) }, arrived: { $0.maxRun == .seconds(1800) }),
        FieldSample(
            key: "max_failures", json: "7", arguments: ["--max-failures", "7"],
            set: { $0.maxFailures = 7 }, arrived: { $0.maxFailures == 7 }),
        FieldSample(
            key: "max_lost_claims", json: "9", arguments: ["--max-lost-claims", "9"],
            set: { $0.maxLostClaims = 9 }, arrived: { $0.maxLostClaims == 9 }),
        FieldSample(
            key: "tags", json: #"["shop:7","jpeg"]"#, arguments: ["--tag", "shop:7", "--tag", "jpeg"],
            set: { $0.tags = ["shop:7", "jpeg"] }, arrived: { $0.tags == ["shop:7", "jpeg"] }),
        FieldSample(
            key: "on_trash", json: #"{"name":"undo","priority":"NORMAL","details":[8]}"#,
            arguments: ["--on-trash", "undo", "--on-trash-details", "[8]"],
            set: { $0.onTrash = NewJob(name: "undo", details: Array("[8]".utf8)) },
            arrived: { $0.onTrash?.name == "undo" && $0.onTrash?.details == Array("[8]".utf8) }),
        FieldSample(
            key: "traceparent", json: "\"\(trace)\"", arguments: [], environment: ["TRACEPARENT=\(trace)"],
            set: { $0.traceparent = trace }, arrived: { $0.traceparent == trace }),
    ]

    /// A post can have either these or `relative`.
    static let absolute: [FieldSample] = [
        FieldSample(
            key: "not_before", json: "\"\(past)\"", arguments: ["--not-before", "\(past)"],
            set: { $0.notBefore = past }, arrived: { $0.notBefore == past }),
        FieldSample(
            key: "key_until", json: "\"\(future)\"", arguments: ["--key-until", "\(future)"],
            set: { $0.keyUntil = .time(future) }, arrived: { $0.keyUntil == .time(future) }),
        FieldSample(
            key: "on_conflict", json: #""refuse""#, arguments: ["--on-conflict", "refuse"],
            set: { $0.onConflict = .refuse }, arrived: { $0.key != nil }),
    ]

    static let relative: [FieldSample] = [
        FieldSample(
            key: "delay_ms", json: "3600000", arguments: ["--delay", "1h"],
            set: { $0.delay = .seconds(3600) }, arrived: { $0.notBefore == later($0, hours: 1) }),
        FieldSample(
            key: "key_for_ms", json: "7200000", arguments: ["--key-until", "2h"],
            set: { $0.keyLasts = .seconds(7200) }, arrived: { $0.keyUntil == .time(later($0, hours: 2)) }),
    ]

    static let dependency = JobID(high: 7, low: 7)
    static let waiting: [FieldSample] = [
        FieldSample(
            key: "group", json: #""a:7""#, arguments: ["--group", "a:7"], set: { $0.group = "a:7" },
            arrived: { $0.group == "a:7" }),
        FieldSample(
            key: "after", json: "[\"\(dependency)\"]", arguments: ["--after", "\(dependency)"], set: { $0.after = [dependency] },
            arrived: { $0.after == [dependency] }),
        FieldSample(
            key: "after_group", json: #""earlier""#, arguments: ["--after-group", "earlier"], set: { $0.afterGroup = "earlier" },
            arrived: { $0.afterGroup == "earlier" }),
        FieldSample(
            key: "after_failed", json: #""wait""#, arguments: ["--after-failed", "wait"], set: { $0.afterFailed = .wait },
            arrived: { $0.afterFailed == .wait }),
        FieldSample(
            key: "max_delay_ms", json: "60000", arguments: ["--max-delay", "1m"], set: { $0.maxDelay = .seconds(60) },
            arrived: { $0.notBefore == $0.createdOn.adding(milliseconds: 60_000) }),
    ]

    private static func later(_ job: Job, hours: Int64) -> JobTimestamp {
        JobTimestamp(milliseconds: job.createdOn.milliseconds + hours * 3_600_000)
    }
}
