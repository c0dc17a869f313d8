import DequeModule
import Primitives

/// Recounts what both kinds of session keep.
extension InvariantChecker {
    /// Checks that sessions own exactly the claims that say so, and that all counts are right.
    func checkOwningSessions(_ special: [Slot]) throws(BrokenInvariant) {
        let sessions = machine.sessions
        let owningSessions = machine.owningSessions
        let limits = machine.limits
        var expected: [UInt64: [OwningSession.Claim]] = [:]
        for slot in special {
            guard let number = slots[slot].session else { continue }
            expected[number, default: []].append(.init(fence: slots[slot].fence ?? 0, slot: slot))
        }
        var count = 0
        var entities = 0
        var texts = 0
        var bytes = 0
        var numbers: [UInt64] = []
        owningSessions.numbers.forEach { numbers.append($0) }
        for number in numbers {
            guard let slot = owningSessions.slot(of: number) else { throw BrokenInvariant("session \(number) is not found") }
            let session = owningSessions[slot]
            try require(session.number == number && number <= sessions.lastID, "session \(number) was never opened")
            try require(sessions.slot(of: number) == nil, "two sessions have the number \(number)")
            try require(owningSessions.slot(of: session.key) == slot, "session \(number) is not found by its key")
            let claims = (expected.removeValue(forKey: number) ?? []).sorted { $0.fence < $1.fence }
            try require(session.claims == claims, "session \(number) owns other claims than its jobs say")
            try require(claims.count <= limits.sessionClaims, "session \(number) owns too many claims")
            try require(session.entities.count <= limits.sessionEntities, "session \(number) has too many entities")
            count = count + 1
            entities = entities + session.entities.count
            texts += session.entities.reduce(0) { $0 + $1.content.textBytes }
            bytes += session.accountedBytes
        }
        try require(expected.isEmpty, "a session that is gone owns a claim")
        try require(count == owningSessions.count && count <= limits.owningSessions, "the owning sessions differ from a recount")
        try require(entities == owningSessions.entityCount && entities <= limits.entities, "the entities differ from a recount")
        try require(texts == owningSessions.entityBytes && texts <= limits.entityBytes, "the entities' texts differ in length")
        bytes += entities * StateCost.entity + texts
        try require(bytes == owningSessions.bytes, "the bytes of the owning sessions differ from a recount")
    }

    func checkSessions() throws(BrokenInvariant) {
        let sessions = machine.sessions
        let limits = machine.limits
        let order = sessions.byLastUse
        try require(order.count == sessions.count && sessions.count <= limits.sessions, "the sessions and their order differ")
        var last = JobTimestamp(milliseconds: .min)
        var bytes = 0
        for slot in order {
            let session = sessions[slot]
            try require(sessions.slot(of: session.id) == slot, "session \(session.id) is not found")
            try require(sessions.slot(of: session.key) == slot, "session \(session.id) is not found by its key")
            try require(session.id <= sessions.lastID, "session \(session.id) was never opened")
            try require(session.lastUsed >= last && session.lastUsed <= machine.now, "session \(session.id) is out of order")
            last = session.lastUsed
            let kept = session.kept
            try require(kept.count <= limits.sessionWindow, "session \(session.id) keeps too much")
            let keptBytes = (0..<kept.count).reduce(0) { $0 + kept[$1].outcome.cost }
            try require(keptBytes == kept.bytes, "session \(session.id): the bytes it keeps differ from a recount")
            try require(keptBytes <= limits.sessionBytes, "session \(session.id) keeps too many bytes")
            let isInOrder = session.retentionClass == RetentionOrder.class(of: keptBytes)
            try require(isInOrder, "session \(session.id) is in another class than it should be")
            bytes += keptBytes
            if let first = kept.first {
                try require(first >= session.floor, "session \(session.id) keeps what it should have forgotten")
            }
            for pageIndex in (0..<kept.count).dropFirst() {
                try require(
                    kept[pageIndex - 1].sequence < kept[pageIndex].sequence, "session \(session.id) keeps answers out of order")
            }
        }
        try require(bytes == sessions.keptBytes, "the bytes of the kept answers differ from a recount")
        try require(bytes <= limits.retainedBytes, "the sessions keep too many bytes")
    }
}
