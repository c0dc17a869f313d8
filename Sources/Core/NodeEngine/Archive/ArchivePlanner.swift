import BoardState
import Consensus

/// Decides what the cluster keeps of one part of the archive, from what its members report. Only the leader uses it.
struct ArchivePlanner: Sendable {
    typealias Inventory = ArchiveReport.Inventory

    /// The positions that no member seemed to have, and since when. The reports are of different moments, so a copy may have been
    /// in flight.
    private var suspected: (positions: RangeSet<UInt64>, since: UInt64) = (RangeSet(), 0)

    /// An operator has declared lost what silent members have. That expires at this time.
    var ignoresSilentUntil: UInt64 = 0
    /// An operator has seen the loss of these positions. That expires at the given time.
    var acknowledgement: (positions: RangeSet<UInt64>, until: UInt64) = (RangeSet(), 0)
    /// An operator wants the events of the purges before this position erased. That expires at the given time.
    var erasure: (before: UInt64, until: UInt64) = (0, 0)

    struct Facts {
        var survey: ArchiveSurvey
        /// No node has stored a job before this position.
        var start: UInt64
        /// All members have erased the jobs that were purged before this position; 0 if that is not worth logging.
        var erased: UInt64 = 0
    }

    /// The plan to log; nil if there is none yet.
    mutating func plan(_ facts: Facts, now: UInt64, freshness: UInt64) -> ArchivePlan? {
        let old = facts.survey.plan
        let reports = facts.survey.inventories
        let configuration = facts.survey.configuration
        let voters = configuration.members.filter(configuration.isVoter)
        let areAllHeard = configuration.members.allSatisfy { reports[$0] != nil }
        var plan = old ?? ArchivePlan()
        // Also without files, since snapshots have events.
        if now < erasure.until, erasure.before > plan.erased {
            plan.erased = erasure.before
            return plan
        }
        let isFirst = !plan.isKept
        plan.limits = voters.compactMap { voter in
            reports[voter].map { ArchivePlan.Limits(node: voter.rawValue, bytes: $0.maxBytes, age: $0.maxAge) }
                ?? old?.limits.first { $0.node == voter.rawValue }
        }
        guard let end = reports.values.map(\.end).min(), !isFirst || plan.isKept else { return old }
        let readable = reports.values.reduce(into: RangeSet<UInt64>()) { $0.formUnion($1.readable) }
        let oldestReadable = readable.ranges.first { $0.upperBound > plan.first }?.lowerBound ?? end
        // Before the first plan, nodes dropped their oldest files independently, and a silent member may still have them.
        let dropped =
            isFirst ? (areAllHeard ? end : facts.start) : Self.retired(by: voters.compactMap { reports[$0] }, plan.limits)
        plan.begin(at: min(oldestReadable, dropped))
        // A node that was short of space may have an old file without the next ones, which the others have retired since.
        if !isFirst, let gap = plan.kept(before: dropped).subtracting(readable).ranges.last { plan.begin(at: gap.upperBound) }

        let missing = plan.wanted(before: end).subtracting(readable)
        plan.lost = plan.lost.subtracting(readable).union(
            confirm(areAllHeard || now < ignoresSilentUntil ? missing : RangeSet(), now: now, after: freshness))
        while plan.lost.ranges.count > ArchivePlan.maxLosses {
            let oldest = Array(plan.lost.ranges.prefix(2))
            plan.lost.insert(contentsOf: oldest[0].upperBound..<oldest[1].lowerBound)
        }
        plan.erased = max(plan.erased, facts.erased)
        let seen = plan.acknowledged.union(now < acknowledgement.until ? acknowledgement.positions : RangeSet())
        plan.acknowledged = RangeSet(seen.intersection(plan.lost).ranges.suffix(ArchivePlan.maxLosses))
        // Reads begin to rely on the first plan, and must not fail for what was lost long ago.
        return isFirst && !missing.subtracting(plan.lost).isEmpty ? old : plan
    }

    /// The position before which even the voter with the highest limits keeps nothing. It is 0 while that voter is silent.
    private static func retired(by voters: [Inventory], _ limits: [ArchivePlan.Limits]) -> UInt64 {
        let bytes = limits.map(\.bytes).max()
        let age = limits.filter { $0.bytes > 0 }.map(\.age).max()
        if let retired = voters.filter({ $0.maxBytes == bytes && $0.maxAge == age }).map(\.retired).max() { return retired }
        // One may allow the most bytes, and another the most days.
        return voters.count < limits.count ? 0 : voters.filter { $0.maxBytes > 0 }.map(\.retired).min() ?? 0
    }

    /// Returns the positions that have been missing for so long that every member has reported since.
    private mutating func confirm(_ missing: RangeSet<UInt64>, now: UInt64, after freshness: UInt64) -> RangeSet<UInt64> {
        suspected.positions.formIntersection(missing)
        guard suspected.positions.isEmpty || now - suspected.since > freshness else { return RangeSet() }
        defer { suspected = (missing, now) }
        return suspected.positions
    }
}
