import WireFormat

extension Services {
    /// The use of the gateway's budgets, under their names in the table of budgets.
    var budgets: [BudgetReading] {
        let (counts, limits) = (meters.reading, settings.limits)
        let staying = counts.connections - counts.surplus
        return [
            BudgetReading("http_connections", staying, of: limits.connections, refused: counts.refusedConnections),
            activity.reading,
            BudgetReading("http_received_bytes", counts.bodyBytes, of: limits.bodyBytesInAll, refused: counts.refusedBodies),
            unsent.reading, catchUps.reading("http_catch_ups"), histories.reading("http_histories"),
        ] + (callers.map { [$0.reading] } ?? [])
    }
}
