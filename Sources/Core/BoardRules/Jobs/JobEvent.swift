/// An event in the history of a job or of a whole board.
public struct JobEvent: Sendable, Equatable {
    /// The fields that most events leave empty.
    private final class Rare: Sendable, Equatable {
        let failure: String?
        let flow: BoardFlow?
        let bulk: UInt64?
        let group: String?
        let tags: [String]

        init(_ failure: String?, _ flow: BoardFlow?, _ bulk: UInt64?, _ group: String?, _ tags: [String]) {
            self.failure = failure
            self.flow = flow
            self.bulk = bulk
            self.group = group
            self.tags = tags
        }

        static func == (left: Rare, right: Rare) -> Bool {
            left.failure == right.failure && left.flow == right.flow && left.bulk == right.bulk && left.group == right.group
                && left.tags == right.tags
        }
    }

    // Events are copied often. So the fields are ordered by size, and optional numbers are stored without the padding that an
    // `Optional` would add.

    /// The event's number. It rises with each event, and may have gaps. Positions are comparable within a board.
    public let position: UInt64
    /// The log time of the event.
    public let time: JobTimestamp
    /// The board on which it happened.
    public let board: String
    /// The job's name. If jobs were paused or resumed by name: that name, otherwise nil.
    public let name: String?
    /// The worker whose claim was made, changed or ended by the event; nil if there was no claim.
    public let owner: String?
    private let storedJob: JobID
    private let storedFence, storedPrevious: UInt64
    private let rare: Rare?
    /// The kind of event.
    public let kind: Kind
    private let hasJob, hasFence, hasPrevious: Bool

    /// The job's id; nil if the event is one of the whole board.
    public var job: JobID? { hasJob ? storedJob : nil }
    /// The fence of the claim that `owner` made.
    public var fence: UInt64? { hasFence ? storedFence : nil }
    /// The position of the job's event before this one; nil if there was none.
    public var previous: UInt64? { hasPrevious ? storedPrevious : nil }
    /// What was paused or resumed; nil for other events.
    public var flow: BoardFlow? { rare?.flow }
    /// The job's group, or the group that was paused or resumed. Events from before format 7 have neither this nor tags.
    public var group: String? { rare?.group }
    /// The job's tags.
    public var tags: [String] { rare?.tags ?? [] }
    /// The text of the failure, or the reason why the job was trashed or the board paused.
    public var failure: String? { kind.namesSteps ? nil : text }
    /// The steps that were recorded, waited for or settled: one name, or the first few and the number of others. Needs format 5.
    public var step: String? { kind.namesSteps ? text : nil }
    /// `failure` and `step` share a field.
    package var text: String? { rare?.failure }
    /// The `failure` of an `abandoned` event whose claim was given back before its work began.
    public static let unstarted = "unstarted"
    /// The bulk operation that caused the event, or that began or ended with it; nil for other events.
    public package(set) var bulk: UInt64? {
        get { rare?.bulk }
        set {
            self = JobEvent(
                position: position, kind: kind, time: time, board: board, job: job, name: name, owner: owner, fence: fence,
                failure: text, flow: flow, previous: previous, bulk: newValue, group: group, tags: tags)
        }
    }

    /// The event has a failure, a flow, a bulk operation, a group or tags.
    var isUnusual: Bool { rare != nil }

    package init(
        position: UInt64, kind: Kind, time: JobTimestamp, board: String, job: JobID?, name: String?, owner: String? = nil,
        fence: UInt64? = nil, failure: String? = nil, flow: BoardFlow? = nil, previous: UInt64? = nil,
        bulk: UInt64? = nil, group: String? = nil, tags: [String] = []
    ) {
        let isUsual = failure == nil && flow == nil && bulk == nil && group == nil && tags.isEmpty
        rare = isUsual ? nil : Rare(failure, flow, bulk, group, tags)
        self.position = position
        self.kind = kind
        self.time = time
        self.board = board
        self.name = name
        self.owner = owner
        storedJob = job ?? JobID(high: 0, low: 0)
        hasJob = job != nil
        storedFence = fence ?? 0
        hasFence = fence != nil
        storedPrevious = previous ?? 0
        hasPrevious = previous != nil
    }
}

extension JobEvent: CustomReflectable {
    /// The public fields, which `print` and `dump` show in place of the stored ones.
    public var customMirror: Mirror {
        Mirror(
            self,
            children: [
                "position": position, "kind": kind, "time": time, "board": board, "job": job as Any, "name": name as Any,
                "flow": flow as Any, "owner": owner as Any, "fence": fence as Any, "failure": failure as Any,
                "previous": previous as Any, "bulk": bulk as Any, "step": step as Any, "group": group as Any, "tags": tags,
            ], displayStyle: .struct)
    }
}

extension JobEvent {
    /// Where a watch continues after this event.
    public var cursor: Cursor { Cursor(after: position) }

    /// The length of the texts that its job, its owner and its failure give it, in bytes.
    package var textBytes: Int {
        let bytes = (name?.utf8.count ?? 0) + (owner?.utf8.count ?? 0)
        guard let rare else { return bytes }
        return bytes + (rare.failure?.utf8.count ?? 0) + (rare.group?.utf8.count ?? 0) + rare.tags.textBytes
    }

    /// The approximate size in a frame.
    package var byteCount: Int { 80 + board.utf8.count + textBytes }

    /// Where a watch continues. Only the node that is asked reads its text, and refuses it with `invalid_argument` if no event
    /// had it.
    public struct Cursor: Hashable, Sendable {
        /// The text, to be stored and given back. Its form may change.
        public let text: String

        /// A cursor from its text.
        public init(text: String) {
            self.text = text
        }

        /// After the event with this position: `a`, the number of the shard, and the position. There is one shard, number 0.
        package init(after position: UInt64) {
            text = "a0." + String(position)
        }

        /// Before the oldest event that the node which is asked still keeps.
        public static let oldest = Cursor(text: "a0.oldest")

        /// The position after which the watch continues. A bare number is a position, too.
        package var position: UInt64 {
            get throws(JobboardError) {
                let number = text.hasPrefix("a0.") ? text.dropFirst(3) : text[...]
                guard let position = UInt64(number), position < .max, !number.hasPrefix("+") else {
                    throw JobboardError(.invalidArgument, "invalid event cursor")
                }
                return position
            }
        }
    }

    /// A kind of event. New kinds may be added, so a switch needs a default case: a client gets the events of newer nodes, too.
    public struct Kind: RawRepresentable, Hashable, Sendable, CaseIterable {
        /// The number that is used on the wire and in the log.
        public let rawValue: UInt8

        /// Creates a kind from its number, which need not be known.
        public init(rawValue: UInt8) {
            self.rawValue = rawValue
        }

        /// The job was posted.
        public static var posted: Kind { Kind(rawValue: 1) }
        /// A worker claimed the job.
        public static var claimed: Kind { Kind(rawValue: 2) }
        /// The owner extended the lease, or recorded steps.
        public static var extended: Kind { Kind(rawValue: 3) }
        /// The owner gave the job back, or an operator took the claim away; `failure` then says why.
        public static var abandoned: Kind { Kind(rawValue: 4) }
        /// The owner gave the job back because it failed.
        public static var failed: Kind { Kind(rawValue: 5) }
        /// The lease expired, so the claim ended. The job becomes claimable again, unless it is trashed.
        public static var leaseExpired: Kind { Kind(rawValue: 6) }
        /// The owner finished the job, which leaves the board for good.
        public static var consumed: Kind { Kind(rawValue: 7) }
        /// The job was moved to the trash.
        public static var trashed: Kind { Kind(rawValue: 8) }
        /// The job was moved from the trash back to the board.
        public static var restored: Kind { Kind(rawValue: 9) }
        /// The job was deleted: from the trash, or as a complete one.
        public static var purged: Kind { Kind(rawValue: 10) }
        /// The board, or the jobs of one name on it, were paused.
        public static var paused: Kind { Kind(rawValue: 11) }
        /// A pause has ended.
        public static var resumed: Kind { Kind(rawValue: 12) }
        /// Priority, delay, tags or limits of the job were changed, or the settings, groups or schedules of the board.
        public static var changed: Kind { Kind(rawValue: 13) }
        /// Another post with the job's key gave it new details.
        public static var replaced: Kind { Kind(rawValue: 14) }
        /// A bulk operation has begun on the board; `failure` says why, if that was given.
        public static var bulkStarted: Kind { Kind(rawValue: 15) }
        /// A bulk operation has ended. If it was ended early, `failure` is "cancelled".
        public static var bulkDone: Kind { Kind(rawValue: 16) }
        /// A schedule has left out runs; `failure` says which and why.
        public static var missed: Kind { Kind(rawValue: 17) }
        /// The owner gave up its claim to wait for some of the job's steps.
        public static var suspended: Kind { Kind(rawValue: 18) }
        /// The steps that a suspended job waited for are settled.
        public static var woken: Kind { Kind(rawValue: 19) }
        /// The job got a signal; `failure` is its name.
        public static var signalled: Kind { Kind(rawValue: 20) }
        /// The owner started the job again, with other details and without its steps.
        public static var continued: Kind { Kind(rawValue: 21) }
        /// A run that was cancelled has recorded the steps that it had begun.
        public static var recordedLate: Kind { Kind(rawValue: 22) }
        /// The job is consumed with signals in its inbox; `failure` names the first.
        public static var signalsLost: Kind { Kind(rawValue: 23) }

        package var namesSteps: Bool { self == .extended || self == .suspended || self == .woken || self == .recordedLate }

        /// The names of the known kinds, by number; the first has the number 1.
        private static let names = [
            "POSTED", "CLAIMED", "EXTENDED", "ABANDONED", "FAILED", "LEASE_EXPIRED", "CONSUMED", "TRASHED", "RESTORED", "PURGED",
            "PAUSED", "RESUMED", "CHANGED", "REPLACED", "BULK_STARTED", "BULK_DONE", "MISSED", "SUSPENDED", "WOKEN", "SIGNALLED",
            "CONTINUED", "RECORDED_LATE", "SIGNALS_LOST",
        ]

        /// The kinds that this version knows.
        public static let allCases = names.indices.map { Kind(rawValue: UInt8($0 + 1)) }

        /// Whether this version knows the kind.
        public var isKnown: Bool { Self.names.indices.contains(Int(rawValue) - 1) }

        /// The event's name in the CLI, in JSON and in messages, such as `LEASE_EXPIRED`; `UNKNOWN_99` for an unknown kind.
        public var name: String { isKnown ? Self.names[Int(rawValue) - 1] : "UNKNOWN_\(rawValue)" }

        /// The known kind with this name; case matters.
        public init?(name: some StringProtocol) {
            guard let index = Self.names.firstIndex(where: { $0 == name }) else { return nil }
            self.init(rawValue: UInt8(index + 1))
        }
    }
}
