import BoardRules
import Jobboard
import NIOHTTP1
import WireFormat

extension RouteTable {
    private typealias Advance = (now: JobTimestamp, target: JobTimestamp)

    private static let time = JSONTable<JobTimestamp>([.key("now") { $0 }])
    private static let advance = JSONTable<Advance>([
        .key("now") { $0.now },
        .key("target") { $0.target },
        .key("reached", "If false, let the workers run until they are idle, and ask again with target as to.") {
            $0.now >= $0.target
        },
    ])
    private static let clockTarget = Schema.object([
        .optional("by_ms", Schemas.delay, "The target, counted from the clock's time."),
        .optional("to", Schemas.moment, "Instead of by_ms."),
    ])

    /// Only a node that was started with `--test-clock` has these.
    static let testClock: [Route] = [
        Route(
            method: .GET, path: "/v1/clock", operation: "getClock", access: .node, summary: "Reads the test clock.",
            answers: [.json("Its time.", time)], refusals: ["unavailable"]
        ) { _, services in .json(try await services.client.leading.clockTime(), as: time) },
        Route(
            method: .POST, path: "/v1/clock/advance", operation: "advanceClock", access: .node,
            summary: "Moves the test clock to the next timer before a target, unless a job has changed since the last call.",
            body: clockTarget, answers: [.json("Where the clock stands. The timers up to there have fired.", advance)],
            refusals: ["unavailable"], noKeyBecause: "a request with to is safe to repeat"
        ) { request, services in
            let client = services.client.leading
            let target: JobTimestamp
            switch (request.body.number("by_ms"), request.body.string("to").flatMap { RFC3339.parse($0) }) {
            case (let span?, nil): target = try await client.clockTime().adding(milliseconds: Int64(span))
            case (nil, let time?): target = time
            default: throw Problem.invalid("give exactly one of by_ms and to", key: "by_ms")
            }
            return .json((now: try await client.advanceClock(toward: target), target: target), as: advance)
        },
    ]
}
