package import BoardRules

extension SessionSummary: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .session { $0.number },
        .key("who", as: Schemas.name) { $0.worker },
        .key("ttl_ms", as: Schemas.ttl) { $0.ttlMilliseconds },
        .key("claims") { $0.claims },
        .key("opened_on") { $0.openedOn },
        .key("silent_ms", "The time since the last heartbeat; null if this node does not know.") { $0.silentMilliseconds },
    ]).named("Session")
}

extension Entity: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("kind", as: Schemas.name) { $0.content.kind },
        .key("name", as: Schemas.name) { $0.content.name },
        .key("board", as: Schemas.board) { $0.content.board },
        .session { $0.session },
        .key("who", as: Schemas.name, "Who opened the session.") { $0.worker },
        .key("registered_on") { $0.registeredOn },
        .key("details") { RawJSON(bytes: $0.content.details) },
    ]).named("Entity")
}

extension JSONTable.Row {
    package static func session(_ get: @escaping @Sendable (Root) -> UInt64) -> Self {
        .key("session", "The session's public number.", get)
    }
}
