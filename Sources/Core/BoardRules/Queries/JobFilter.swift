/// Conditions that a job must meet, all of them. The same filter selects the jobs of a list and the events of a watch.
///
/// Written as a text such as `name^=re failures>=3`; `Docs/Values.md` describes it. An empty filter takes everything.
public struct JobFilter: Sendable, Equatable {
    /// One condition.
    @nonexhaustive public enum Term: Sendable, Equatable {
        /// The job is in one of these states.
        case state(JobStates)
        /// The job is on this board.
        case board(String)
        /// The job has this name.
        case name(String)
        /// The job's name begins with this text.
        case namePrefix(String)
        /// This worker has claimed the job.
        case owner(String)
        /// The job has this tag.
        case tag(String)
        /// The job has one of these priorities.
        case priority(JobPriorities)
        /// The job has failed at least this often.
        case failures(atLeast: UInt64)
        /// The job was claimed at least this often.
        case claims(atLeast: UInt64)
        /// The job was posted at least this long ago.
        case age(atLeastMilliseconds: UInt64)
        /// The job was posted at this position or before it.
        case position(atMost: UInt64)
        /// The text of the job's last failure contains this text. Upper and lower case of A to Z are the same.
        case failure(containing: String)
        /// The job's details meet this condition. Only listings take it.
        case details(DetailsTerm)
        /// The job has this key.
        case key(String)
        /// The job is in this group.
        case group(String)
        /// This schedule posted the job.
        case schedule(String)
        /// The job is suspended, and waits for a step or a signal with this name; `*` for any.
        case waitsFor(String)
        /// The job is claimed, and that claim began at least this long ago. Needs format 6.
        case running(atLeastMilliseconds: UInt64)
        /// The job was posted less than this long ago. Needs format 7, like the next two.
        case posted(withinMilliseconds: UInt64)
        /// The job was consumed or trashed less than this long ago.
        case finished(withinMilliseconds: UInt64)
        /// The job was consumed or trashed at least this long ago.
        case finishedAgo(atLeastMilliseconds: UInt64)
    }

    /// The conditions, in the order of `Field`, each once.
    public private(set) var terms: [Term] = []

    /// A filter that takes everything.
    public init() {}

    /// A filter of these conditions. Of two about the same field, the later one counts, except for tags, details and texts of
    /// failures, which must all be met.
    public init(_ terms: some Sequence<Term>) {
        for term in terms { insert(term) }
    }

    /// Whether the filter takes everything.
    public var isEmpty: Bool { terms.isEmpty }

    /// Adds a condition, and removes the one that it replaces.
    mutating func insert(_ term: Term) {
        if !term.field.takesSeveral { remove(term.field) }
        guard !term.isMetByAll, !repeats(term) else { return }
        terms.insert(term, at: terms.firstIndex { term < $0 } ?? terms.count)
    }

    /// Whether the filter has a condition about this field with the same bytes. Tags and failures are matched by their bytes, and
    /// to compare texts as Unicode can take a thousand times as long.
    func repeats(_ term: Term) -> Bool { terms.contains { !($0 < term) && !(term < $0) } }

    /// Adds a condition that was given apart from the filter's text, such as by an option.
    /// - Throws: `invalid_argument` if the filter has one about the same field.
    package mutating func add(_ term: Term) throws(JobboardError) {
        guard !term.isMetByAll else { return }
        guard !terms.contains(where: { $0.field == term.field }) else {
            throw JobboardError(.invalidArgument, "'\(term)' conflicts with the filter, which already uses \(term.field.symbol)")
        }
        insert(term)
    }

    mutating func remove(_ field: Field) { terms.removeAll { $0.field == field } }
}

extension JobFilter {
    /// What conditions are about, in the order in which a filter has them. The numbers are used on the wire.
    package enum Field: UInt8, CaseIterable, Sendable {
        case state = 1
        case board = 2
        case name = 3
        case namePrefix = 4
        case owner = 5
        case tag = 6
        case priority = 7
        case failures = 8
        case claims = 9
        case age = 10
        case position = 11
        case failure = 12
        case key = 13
        case group = 14
        case schedule = 15
        case waitsFor = 16
        case running = 17
        case posted = 18
        case finished = 19
        case finishedAgo = 20

        /// Never on the wire.
        case details = 255

        /// Whether a job can meet several different conditions about it.
        var takesSeveral: Bool { self == .tag || self == .failure || self == .details }
    }

    // What listings need before they look at a job.

    /// The states that the filter names; empty if it names none.
    public var states: JobStates {
        for case .state(let states) in terms { return states }
        return []
    }

    /// The states of the jobs that a list has: by default those on the board, or those that have left it if it asks when.
    package var listedStates: JobStates {
        guard states.isEmpty else { return states }
        let asksForEnd = terms.contains { $0.field == .finished || $0.field == .finishedAgo }
        return asksForEnd ? [.complete, .trashed] : [.unclaimed, .claimed]
    }

    /// The first condition that needs format 7.
    package var newerTerm: Term? { terms.first { [.posted, .finished, .finishedAgo].contains($0.field) } }

    /// The board that the filter names.
    public var board: String? {
        for case .board(let board) in terms { return board }
        return nil
    }

    /// The longest text in a condition.
    package var longestValue: String? { terms.compactMap(\.value).max { $0.utf8.count < $1.utf8.count } }

    package var priorities: JobPriorities {
        for case .priority(let priorities) in terms { return priorities }
        return []
    }

    package var lastPosition: UInt64 {
        for case .position(let position) in terms { return position }
        return .max
    }
}

extension JobFilter.Term {
    package var field: JobFilter.Field {
        switch self {
        case .state: .state
        case .board: .board
        case .name: .name
        case .namePrefix: .namePrefix
        case .owner: .owner
        case .tag: .tag
        case .priority: .priority
        case .failures: .failures
        case .claims: .claims
        case .age: .age
        case .running: .running
        case .posted: .posted
        case .finished: .finished
        case .finishedAgo: .finishedAgo
        case .position: .position
        case .failure: .failure
        case .details: .details
        case .key: .key
        case .group: .group
        case .schedule: .schedule
        case .waitsFor: .waitsFor
        }
    }

    /// The text of a condition that has one.
    package var value: String? {
        switch self {
        case .details(let condition): condition.infix + condition.text
        case .board(let text), .name(let text), .namePrefix(let text), .owner(let text), .tag(let text), .failure(let text),
            .key(let text), .group(let text), .schedule(let text), .waitsFor(let text):
            text
        case .state, .priority, .failures, .claims, .age, .running, .posted, .finished, .finishedAgo, .position: nil
        }
    }

    /// No state or no priority is named.
    fileprivate var isMetByAll: Bool {
        switch self {
        case .state(let states): states.isEmpty
        case .priority(let priorities): priorities.isEmpty
        default: false
        }
    }

    /// Whether a filter has this condition before the other one.
    package static func < (left: JobFilter.Term, right: JobFilter.Term) -> Bool {
        guard left.field == right.field else { return left.field.rawValue < right.field.rawValue }
        return (left.value ?? "").utf8.lexicographicallyPrecedes((right.value ?? "").utf8)
    }
}
