import WireFormat

/// All routes. The router, the OpenAPI document and the tests go by this table.
enum RouteTable {
    static let all: [Route] = ofJobs + ofBoards + bulk + ofWorkers + events + health + node + access + console

    static func served(with settings: GatewaySettings) -> [Route] { settings.local.hasTestClock ? all + testClock : all }

    static let freshness = Parameter(
        "fresh", .bool, "If true (the default), reflects every acknowledged write. If false, allows a stale read from this node.")

    /// What `Services.read` goes by.
    static let reading: [Parameter] = [
        freshness,
        Parameter(
            "min_position", Schemas.cursor, "Waits until this node has applied that position, or the event with that cursor."),
    ]

    private static let ofJobs: [Route] = jobs + trash + related + workflows + conversations + histories + explanations
    private static let ofWorkers: [Route] = claims + exchanges + sessions
    private static let ofBoards = boards + groups + schedules

    /// For every route that claims.
    static let stepSupport = [
        Parameter(
            "Jobboard-Steps", .number(0...1),
            "1 if the worker reads a job's steps. Otherwise it only gets jobs whose steps are all in the checkpoint."),
        Parameter(
            "Jobboard-Steps-Version", .number(1...1000),
            "2 if the worker also knows races, versions and continuing, and winds up cancelled runs; "
                + "3 if it also knows attempts and holds. Default: 1."),
    ]

    static let stepsCache = Parameter(
        "Jobboard-Steps-Cache", .text(bytes: 1...64),
        "A random id of the worker's cache of steps. A claim may then lack the steps that the node has sent to it before; "
            + "see step_changes. A read has them all.")

    static let idempotencyKey = Parameter(
        "Idempotency-Key", Schemas.idempotencyKey,
        "A unique key for this request. For a day, a retry with the same key has no effect and gets the same response.")
}
