import Consensus

/// What a node knows of large details. Each part has its own rules; the engine connects them. See `Docs/Design/Backlog.md`.
struct Details: Sendable {
    /// This process has met large details. Until then none of the parts is looked at.
    var isInUse = false
    var cache: DetailsCache
    var searches: DetailsSearches
    /// A search for the archive's next pages is running.
    var isFillingPages = false
    var repair: DetailsRepair
    /// The sync that ends its round.
    var repairSync: UInt64?
    /// The last entry of the snapshot that this process has installed last.
    var installed: LogIndex = 0
    var keeping = DetailsKeeping()
    var upkeep = DetailsUpkeep()
    var holds = DetailsHolds()
    var peers: DetailsPeers
    /// The files or the archive are so far behind that some requests are refused. Renewed once a turn.
    var isBehind = false
    /// What the node's log last said.
    var logged = (isMissing: false, lost: 0)

    init(_ settings: EngineSettings, mark: UInt64) {
        cache = DetailsCache(limit: settings.details.cacheBytes)
        searches = DetailsSearches(settings, mark: mark)
        repair = DetailsRepair(settings)
        peers = DetailsPeers(interval: settings.archiveInterval)
    }
}

/// The reports that a node and its peers exchange.
struct DetailsPeers: Sendable {
    private let interval: UInt64
    var reports: PeerReports<DetailsCondition>
    private var nextReport: UInt64 = 0
    private var firstReport: UInt64?
    /// Until then, this leader lets a member go although it may have the only copy of some details.
    var acceptsLossesUntil: UInt64 = 0

    init(interval: UInt64) {
        self.interval = interval
        reports = PeerReports(interval: interval)
    }

    /// The peers haven't had time to report yet.
    func isStarting(now: UInt64) -> Bool { now <= (firstReport ?? now) + reports.freshness }

    mutating func isReportDue(now: UInt64) -> Bool {
        guard now >= nextReport else { return false }
        firstReport = firstReport ?? now
        nextReport = now + interval
        return true
    }
}
