import Consensus

/// A node's state for large details. Each property has its own rules, and the engine connects them.
/// See `Docs/Design/Backlog.md`.
struct Details: Sendable {
    /// This process has seen large details. Until then, the engine skips all work on them.
    var isInUse = false
    var cache: DetailsCache
    var searches: DetailsSearches
    /// A search is fetching the details of the finished jobs that go to the archive next.
    var isFillingPages = false
    var repair: DetailsRepair
    /// The number of the sync that the current round of `repair` waits for.
    var repairSync: UInt64?
    /// The index of the last snapshot that this process has installed from a peer.
    var installed: LogIndex = 0
    var own = OwnDetails()
    var upkeep = DetailsUpkeep()
    var holds = DetailsHolds()
    var peers: DetailsPeers
    /// Too many details wait to be written or read, so some requests are refused. Updated once a turn.
    var isBehind = false
    /// The last missing and lost details that were logged, so that only changes get a log line.
    var logged = (isMissing: false, lost: 0)

    init(_ settings: EngineSettings, nonce: UInt64) {
        cache = DetailsCache(limit: settings.details.cacheBytes)
        searches = DetailsSearches(settings, nonce: nonce)
        repair = DetailsRepair(settings)
        peers = DetailsPeers(interval: settings.archiveInterval)
    }
}

/// The peers' recent `DetailsReport`s, and when this node sends its own.
struct DetailsPeers: Sendable {
    private let interval: UInt64
    var reports: PeerReports<DetailsReport>
    private var nextReport: UInt64 = 0
    private var firstReport: UInt64?
    /// Until this time, the leader may remove a member that could have the only copy of some details.
    var acceptsLossesUntil: UInt64 = 0

    init(interval: UInt64) {
        self.interval = interval
        reports = PeerReports(interval: interval)
    }

    /// Whether this node has started so recently that its peers' reports may not have arrived yet.
    func isStarting(now: UInt64) -> Bool { now <= (firstReport ?? now) + reports.freshness }

    mutating func isReportDue(now: UInt64) -> Bool {
        guard now >= nextReport else { return false }
        firstReport = firstReport ?? now
        nextReport = now + interval
        return true
    }
}
