import WireFormat

extension Services {
    /// The use of the gateway's budgets, under their names in the table of budgets.
    var budgets: [BudgetReading] {
        let counts = shared.meters.reading
        let limits = shared.settings.limits
        let staying = counts.connections - counts.surplus
        return [
            BudgetReading("http_connections", staying, of: limits.connections, refused: counts.refusedConnections),
            shared.activity.reading,
            BudgetReading("http_received_bytes", counts.bodyBytes, of: limits.bodyBytesInAll, refused: counts.refusedBodies),
            shared.unsent.reading, shared.catchUps.reading("http_catch_ups"), shared.histories.reading("http_histories"),
        ] + (shared.callers.map { [$0.reading] } ?? [])
    }
}
