import WireFormat

/// What the routes work with. A request gets its own only if it has a caller or an idempotency key.
@dynamicMemberLookup
final class Services: Sendable {
    final class Shared: Sendable {
        /// Nil if the gateway passes no tokens on.
        let callers: Callers?
        let tail: EventTail
        let activity: Activity
        /// Those that wait are waits or streams, which are limited in number.
        let catchUps = Semaphore(limit: GatewayLimits.catchUps, maxWaiting: .max)
        let histories = Semaphore(limit: GatewayLimits.histories, maxWaiting: GatewayLimits.waitingHistories)
        let costly = CostlyRequests()
        let facts = NodeFacts()
        let cluster = ClusterView()
        let recent = RecentHour()
        let sentSteps = SentSteps()
        let meters: GatewayMeters
        let unsent: UnsentAnswers
        let settings: GatewaySettings
        /// The OpenAPI document.
        let document: [UInt8]

        init(
            _ settings: GatewaySettings, callers: Callers?, tail: EventTail, activity: Activity, meters: GatewayMeters,
            unsent: UnsentAnswers
        ) {
            self.settings = settings
            self.callers = callers
            self.tail = tail
            self.activity = activity
            self.meters = meters
            self.unsent = unsent
            document = OpenAPI.document(of: RouteTable.served(with: settings), version: settings.version)
        }
    }

    let client: BoardClient
    /// What the caller of the present request may do.
    let grant: Grant
    let shared: Shared

    init(client: BoardClient, grant: Grant = .unrestricted, shared: Shared) {
        self.client = client
        self.grant = grant
        self.shared = shared
    }

    subscript<Value>(dynamicMember path: KeyPath<Shared, Value>) -> Value {
        @inline(__always) get { shared[keyPath: path] }
    }
}
