import DequeModule
import BoardState

/// Claims that wait while the leader builds the index of names that they need: claims by name, and all claims on
/// a board with paused names. An answer from a partial index could be wrong. They are admitted again, first come, first served,
/// once the index is complete.
///
/// The first claim by name on a board goes through the log, since applying it gives the board an index on every replica. Until
/// then the others wait here, too.
struct ClaimsAwaitingIndex: Sendable {
    private var queue: Deque<ClientReference> = []
    /// Only looked up, never walked.
    private var writes: [ClientReference: Write] = [:]
    /// Boards whose first claim by name is in flight. Only looked up, never walked.
    private var firstInFlight: Set<String> = []

    var count: Int { writes.count }
    var isEmpty: Bool { writes.isEmpty }

    /// Whether the claim can't be judged yet.
    func mustWait(_ want: ClaimNext, in machine: borrowing BoardMachine) -> Bool {
        machine.isBuildingIndex(for: want) || firstInFlight.contains(want.board) && machine.needsNameIndex(want)
    }

    mutating func add(_ write: Write) {
        if writes.updateValue(write, forKey: write.client) == nil { queue.append(write.client) }
    }

    /// Removes and returns the claims that can be judged now, in the order of their arrival.
    mutating func removeReleased(in machine: borrowing BoardMachine) -> [Write] {
        var released: [Write] = []
        var kept: Deque<ClientReference> = []
        for client in queue {
            guard let write = writes[client] else { continue }
            if case .claimNext(let want) = write.call.command, mustWait(want, in: machine) {
                kept.append(client)
            } else {
                released.append(write)
                writes[client] = nil
            }
        }
        queue = kept
        return released
    }

    mutating func remove(_ client: ClientReference) -> Write? { writes.removeValue(forKey: client) }

    mutating func removeAll() -> [Write] {
        let all = queue.compactMap { writes[$0] }
        queue = []
        writes = [:]
        firstInFlight = []
        return all
    }

    /// A claim was queued for the log.
    mutating func proposed(_ want: ClaimNext, in machine: borrowing BoardMachine) {
        if machine.needsNameIndex(want) { firstInFlight.insert(want.board) }
    }

    /// A claim's entry was applied; true if it was the first claim by name on its board.
    mutating func settled(_ want: ClaimNext) -> Bool {
        guard want.isByName, !firstInFlight.isEmpty else { return false }
        return firstInFlight.remove(want.board) != nil
    }
}
