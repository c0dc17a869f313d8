/// The sessions of 8e58e42, as far as they decide whether a command is applied.
struct OldSessions {
    struct Session {
        var ttl: UInt32
        var lastUsed: Int64
        /// Requests with lower numbers are not applied.
        var floor: UInt64 = 0
        /// The numbers of the requests whose outcomes are kept, in ascending order. They are not applied again.
        var kept: [UInt64] = []
        /// Orders the sessions by their last use.
        var use: UInt64 = 0

        var deadline: Int64 { lastUsed &+ Int64(ttl) }

        fileprivate mutating func forget(below sequence: UInt64) {
            floor = max(floor, sequence)
            kept.removeFirst(kept.firstIndex { $0 >= floor } ?? kept.count)
        }
    }

    private static let maxSessions = 65_536
    private static let maxKept = 4096

    var lastID: UInt64 = 0
    private(set) var all: [UInt64: Session] = [:]
    private var uses: UInt64 = 0

    /// Adds a session that was used later than all others. If there are too many, the one that was silent longest ends.
    mutating func add(_ session: Session, as id: UInt64) {
        if all.count >= Self.maxSessions, let oldest = all.min(by: { $0.value.use < $1.value.use })?.key { close(oldest) }
        uses += 1
        all[id] = session
        all[id]?.use = uses
    }

    mutating func close(_ id: UInt64) { all[id] = nil }

    /// Renews the call's session, and returns whether the command is to be applied.
    mutating func admit(_ call: OldCall, now: Int64) -> Bool {
        guard var session = all.removeValue(forKey: call.session) else { return false }
        defer { all[call.session] = session }
        uses += 1
        session.lastUsed = now
        session.use = uses
        guard call.acknowledgedBelow <= call.sequence else { return false }
        let isKept = session.kept.last ?? 0 >= call.sequence && session.kept.contains(call.sequence)
        let isNew = call.sequence >= max(1, session.floor) && !isKept
        session.forget(below: call.acknowledgedBelow)
        return isNew
    }

    mutating func keep(_ call: OldCall) {
        guard var session = all.removeValue(forKey: call.session) else { return }
        session.kept.insert(call.sequence, at: session.kept.lastIndex { $0 < call.sequence }.map { $0 + 1 } ?? 0)
        if session.kept.count > Self.maxKept { session.forget(below: session.kept[0] + 1) }
        all[call.session] = session
    }
}
