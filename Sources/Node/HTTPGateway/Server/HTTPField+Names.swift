import HTTPTypes

extension HTTPField.Name {
    /// Only a second one is among the fields: the first is the request's authority.
    static let host = Self("Host")!
    static let contentTypeOptions = Self("X-Content-Type-Options")!
    static let fetchSite = Self("Sec-Fetch-Site")!
    static let requestID = Self("X-Request-Id")!
    static let serverTiming = Self("Server-Timing")!
    static let lastEventID = Self("Last-Event-ID")!
    static let idempotencyKey = Self("Idempotency-Key")!
    static let node = Self("Jobboard-Node")!
    static let cluster = Self("Jobboard-Cluster")!
    static let term = Self("Jobboard-Term")!
    static let leader = Self("Jobboard-Leader")!
    static let position = Self("Jobboard-Position")!
    static let read = Self("Jobboard-Read")!
    static let readAge = Self("Jobboard-Age-Ms")!
}
