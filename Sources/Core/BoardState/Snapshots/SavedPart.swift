/// A piece of a machine, as `BoardMachine.save` gives it out.
package enum SavedPart: Sendable {
    /// The start of a section, with the number of its items.
    case section(SavedSection, count: Int)
    /// Its timed keys follow.
    case board(SavedBoard)
    case timedKey(SavedTimedKey)
    /// Its entities follow.
    case owningSession(SavedOwningSession, entities: Int)
    case entity(SavedEntity)
    case bulk(BulkOperation)
    case flow(SavedFlow)
    /// On a board or in the trash.
    case job(SavedJob)
    case completed(SavedJob)
    /// Its outcomes follow.
    case session(SavedSession, outcomes: Int)
    case outcome(SavedOutcome)
    case key(SavedKey)
    case conversation(SavedConversation)
}

/// The sections of a snapshot, by the numbers that stand for them there. The events are not the machine's.
package enum SavedSection: UInt8, Sendable {
    case boards = 1
    case jobs = 2
    case completed = 3
    case sessions = 4
    case events = 5
    case owningSessions = 6
    case keys = 7
    case bulkOperations = 8
    case flow = 9
    case conversations = 10

    /// Whether the section is left out if it has no items.
    package var isOptional: Bool { self == .keys || self == .bulkOperations || self == .flow || self == .conversations }

    /// Nil after the last one.
    package var next: SavedSection? {
        switch self {
        case .boards: .owningSessions
        case .owningSessions: .bulkOperations
        case .bulkOperations: .flow
        case .flow: .jobs
        case .jobs: .completed
        case .completed: .sessions
        case .sessions: .events
        case .events: .keys
        case .keys: .conversations
        case .conversations: nil
        }
    }
}

extension BoardRestorer {
    /// Adds jobs that are on a board or in the trash. With a large index, that is faster than one at a time.
    package mutating func add(_ jobs: [SavedJob]) throws(BrokenInvariant) {
        let lastBoard = machine.boards.count - 1
        machine.slots.index.prefetch { jobs.map { (BoardIndex(min(Int($0.board), lastBoard)), $0.job.id) } }
        for job in jobs { try add(job) }
    }

    package mutating func add(_ part: SavedPart) throws(BrokenInvariant) {
        switch part {
        case .section: break
        case .board(let board): try add(board)
        case .timedKey(let key): try add(key)
        case .owningSession(let session, _): try add(session)
        case .entity(let entity): try add(entity)
        case .bulk(let operation): try add(operation)
        case .flow(let part): try add(part)
        case .job(let job): try add(job)
        case .completed(let job): try addCompleted(job)
        case .session(let session, _): try add(session)
        case .outcome(let outcome): try add(outcome)
        case .key(let key): try add(key)
        case .conversation(let part): try add(part)
        }
    }
}
