import BoardRules

/// Sessions that own claims, and entities.
extension Schemas {
    static let token = Schema.pattern("^[0-9a-f]{32}$", example: "9f3c1b7e5a2d4c60818f0e6b7d5a3c21") { SessionToken($0) != nil }
    private static let ttl = Schema.number(
        UInt64(limits.owningTTLMilliseconds.lowerBound)...UInt64(limits.owningTTLMilliseconds.upperBound))
    private static let number = Schema.Field.required("session", anyNumber, "The session's public number.")
    private static let rest = Schema.Field.required(
        "expires_in_ms", anyNumber, "The time until the session expires without a heartbeat.")

    static let newSession = Schema.object([
        .required("who", name, "A display name, such as the name of the process."),
        .required("ttl_ms", ttl, "How long the session lasts without a heartbeat."),
    ])
    static let openedSession = Schema.object([
        .required("token", token, "Keep it secret: anyone who has it can use or close the session."), number,
        .required("who", name), .required("ttl_ms", ttl), rest,
    ])
    static let keptSession = Schema.object([
        number, rest,
        .required(
            "fences", .array(anyNumber, count: 0...(.max)), "The fences of its claims. A claim that is not listed was lost."),
        .required(
            "claims",
            .array(
                .object([.required("board", board), .required("uuid", uuid), .required("fence", anyNumber)]), count: 0...(.max)),
            "The same claims with their jobs. Abandon any that you never received. Empty while a node of 0.1.0 leads."),
    ])
    static let sessionsPage = Schema.object([
        .required(
            "sessions",
            .array(
                .named(
                    "Session",
                    .object([
                        number, .required("who", name), .required("ttl_ms", ttl), .required("claims", anyNumber),
                        .required("opened_on", moment),
                        .required(
                            "silent_ms", .nullable(anyNumber),
                            "The time since the last heartbeat; null if this node does not know."),
                    ])), count: 0...(.max))), nextPage,
    ])

    static let newEntity = Schema.object([
        .required("session", token, "The token of its session."),
        .optional("board", board, "The board that it works on. Default: any."),
        .optional("details", .json(bytes: limits.entityDetails), "Any JSON value that describes the worker."),
    ])
    static let entity = Schema.named(
        "Entity",
        .object([
            .required("kind", name), .required("name", name), .required("board", .nullable(board)), number,
            .required("who", name, "Who opened the session."), .required("registered_on", moment),
            .required("details", .nullable(json)),
        ]))
    static let entitiesPage = Schema.object([.required("entities", .array(entity, count: 0...(.max))), nextPage])

    private static let nextPage = Schema.Field.required(
        "cursor", .nullable(anyText), "Pass it to get the next page; null on the last page.")
}
