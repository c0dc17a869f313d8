import Consensus

/// Measures the link to one peer by the health reports that arrive from it. Times are in milliseconds.
struct LinkMonitor: Sendable {
    /// A longer gap is an outage, and says nothing about the share of packets that are lost.
    private static let longestGap: UInt64 = 4
    private static let keptRoundTrips = 8
    /// The usual round trip is the quickest of the current period and the one before, so it follows a change of route.
    private static let usualPeriod: UInt64 = 600_000

    private(set) var report: HealthReport?
    private var heardAt: UInt64?
    private var streamHeardAt: UInt64
    private var flowedAt: UInt64?
    private var datagram: (number: UInt64, sentAt: UInt64, arrivedAt: UInt64)?
    /// A bit for each report, the newest lowest; set if it was lost.
    private var losses: UInt64 = 0
    private var roundTrips: [UInt64] = []
    private var quickest: (current: UInt64, former: UInt64, since: UInt64)

    init(now: UInt64) {
        streamHeardAt = now
        quickest = (.max, .max, now)
    }

    mutating func take(_ new: HealthReport, via channel: PeerChannel, now: UInt64, timeout: UInt64) {
        heardAt = now
        guard channel == .datagram else {
            streamHeardAt = now
            // It may have waited behind entries, so it counts only where datagrams don't arrive.
            if datagram.map({ now - $0.arrivedAt > timeout }) ?? true { report = new }
            return
        }
        if let last = datagram {
            guard new.number > last.number || last.number - new.number > 16 else { return }
            let missing = new.number &- last.number &- 1
            losses = missing <= Self.longestGap ? (losses << missing | (1 << missing - 1)) << 1 : losses << 1
        }
        report = new
        datagram = (new.number, new.sentAt, now)
        if new.echo > 0, new.echo <= now { add(roundTrip: now - new.echo, now: now) }
    }

    private mutating func add(roundTrip: UInt64, now: UInt64) {
        if roundTrips.count == Self.keptRoundTrips { roundTrips.removeFirst() }
        roundTrips.append(roundTrip)
        if now - quickest.since >= Self.usualPeriod { quickest = (.max, quickest.current, now) }
        quickest.current = min(quickest.current, roundTrip)
    }

    /// A part of a large message has arrived.
    mutating func flowed(now: UInt64) {
        heardAt = now
        streamHeardAt = now
        flowedAt = now
    }

    func isFresh(now: UInt64, timeout: UInt64) -> Bool { heardAt.map { now - $0 <= 2 * timeout } ?? false }

    func echo(now: UInt64) -> UInt64 { datagram.map { $0.sentAt &+ (now - $0.arrivedAt) } ?? 0 }

    /// `timeout`: the election timeout.
    func measure(_ link: inout HealthReport.Link, now: UInt64, timeout: UInt64) {
        // Datagrams alone carry no entries.
        link.isHeard = isFresh(now: now, timeout: timeout) && now - streamHeardAt <= 6 * timeout
        link.isReceiving = flowedAt.map { now - $0 <= timeout } ?? false
        guard let datagram, now - datagram.arrivedAt <= 2 * timeout else { return }
        link.losses = UInt8(losses.nonzeroBitCount)
        link.recentLosses = UInt8((losses & 0xffff_ffff).nonzeroBitCount)
        // A queue that never drains delays every packet. Less than the usual time is the jitter of a long link.
        let usual = min(quickest.current, quickest.former)
        if let least = roundTrips.min(), least > usual, least - usual > usual {
            link.queueDelay = UInt32(clamping: least - usual)
        }
    }
}
