import WireFormat

/// What the routes work with.
struct Services: Sendable {
    var client: BoardClient
    /// What the caller of the present request may do.
    var grant = Grant.unrestricted
    /// Nil if the gateway passes no tokens on.
    let callers: Callers?
    let tail: EventTail
    let activity: Activity
    /// Those that wait are waits or streams, which are limited in number.
    let catchUps = Turns(limit: GatewayLimits.catchUps, mostWaiting: .max)
    let histories = Turns(limit: GatewayLimits.histories, mostWaiting: GatewayLimits.waitingHistories)
    let facts: NodeFacts
    let cluster: ClusterView
    let recent: RecentHour
    let meters: GatewayMeters
    let unsent: UnsentAnswers
    let settings: GatewaySettings
    /// The OpenAPI document.
    let document: [UInt8]
}
