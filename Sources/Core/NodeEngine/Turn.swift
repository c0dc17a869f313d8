import Consensus

/// One turn of the engine: its time, and what its answers may still cost. Further answers are made in the following turns, so
/// that sockets are served in between.
struct Turn: Sendable {
    private(set) var now: Moment
    /// Whether this node leads and hears a quorum. Asked of the replica once a turn.
    private(set) var acceptsWrites = false
    /// The bytes of answers that this turn may still send.
    var bytes = 0
    /// The number of jobs and events that this turn may still examine.
    var records = 0
    /// The number of parked requests that this turn may still answer or remove.
    var answers = 0
    /// A buffer for the outputs of a replica step; nil while these are carried out, see `Engine.drive`.
    var outputs: [ReplicaOutput]? = []
    /// Committed entries wait for the next turn; see `Engine.committed`.
    var hasPostponedApply = false

    var testClock = TestClock()

    /// Before the first turn.
    init(now: Moment) { self.now = now }

    mutating func begin(at now: Moment, acceptsWrites: Bool, _ settings: EngineSettings) {
        self.now = Moment(monotonic: now.monotonic, wall: now.wall &+ testClock.lead)
        self.acceptsWrites = acceptsWrites
        bytes = settings.answerBytesPerTurn
        records = settings.scannedRecordsPerTurn
        answers = settings.parkedAnswersPerTurn
    }

    mutating func jump(by milliseconds: UInt64) {
        testClock.lead += milliseconds
        now = Moment(monotonic: now.monotonic, wall: now.wall + milliseconds)
    }

    var mayAnswer: Bool { bytes > 0 && records > 0 }
}
