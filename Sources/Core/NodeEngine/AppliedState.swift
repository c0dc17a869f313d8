package import Consensus
package import BoardState
import WireFormat

/// The state of all boards after applying the log up to one entry. Tools that read a log offline use it, too.
package struct AppliedState: Sendable {
    package private(set) var machine: BoardMachine
    package private(set) var recentEvents: RecentEvents
    package private(set) var index: LogIndex = 0
    /// The last configuration applied; nil in format 1.
    package private(set) var configuration: Configuration?
    private var events: [JobEvent] = []
    /// The archive was given the finished jobs before this position.
    private var unstored: UInt64 = 0

    package init(limits: BoardLimits = BoardLimits(), rememberedEvents: Int = 1) {
        machine = BoardMachine(limits: limits)
        recentEvents = RecentEvents(capacity: rememberedEvents)
    }

    /// A state from a snapshot, or from a conversion.
    package init(machine: BoardMachine, recentEvents: RecentEvents, index: LogIndex, configuration: Configuration? = nil) {
        self.configuration = configuration
        self.machine = machine
        self.recentEvents = recentEvents
        self.index = index
    }

    /// A copy to keep while a snapshot is written; see `BoardMachine.forSaving`.
    package var forSaving: AppliedState {
        AppliedState(machine: machine.forSaving, recentEvents: recentEvents, index: index, configuration: configuration)
    }

    /// The commands in an entry.
    package static func commands(in entry: Entry, blockDecoder: BlockDecoder) throws(ApplyError) -> [SessionCommand] {
        guard entry.kind == .commands else { return [] }
        guard let payload = blockDecoder.payload(entry) else {
            throw ApplyError(description: "can't decompress entry \(entry.index)")
        }
        do {
            return try payload.withUnsafeBytes { bytes in
                try CommandCodec.decode(bytes, count: Int(entry.commandCount))
            }
        } catch {
            throw ApplyError(description: "entry \(entry.index) holds a command that can't be read: \(error)")
        }
    }

    /// The configuration in an entry; nil for other kinds.
    package static func configuration(in entry: Entry) throws(ApplyError) -> Configuration? {
        guard entry.kind == .configuration else { return nil }
        guard let configuration = entry.configuration else {
            throw ApplyError(description: "entry \(entry.index) holds a configuration that this version does not know")
        }
        return configuration
    }

    package mutating func configure(_ configuration: Configuration) {
        machine.raise(to: configuration.format)
        self.configuration = configuration
    }

    /// Applies the next entry with its `count` commands and returns its events. Passes each outcome to `outcome`, with the
    /// command's offset in the entry. `isChecked`: see `BoardMachine.apply`.
    package mutating func apply(
        _ entry: Entry, count: Int, isChecked: Bool = false, call: (Int) -> SessionCommand,
        outcome: (Int, consuming Outcome) -> Void
    ) -> [JobEvent] {
        begin(entry)
        for offset in 0..<count { outcome(offset, carryOut(call(offset), isChecked: isChecked)) }
        return end(entry)
    }

    /// Begins to apply the next entry. `carryOut` must follow for each of its commands, and then `end`.
    package mutating func begin(_ entry: Entry) {
        invariant(entry.index == index + 1, "entry \(entry.index) was applied after \(index)")
        events.removeAll(keepingCapacity: true)
        machine.beginBlock(at: JobTimestamp(milliseconds: Int64(clamping: entry.time)), events: &events)
    }

    package mutating func carryOut(_ call: SessionCommand, isChecked: Bool = false) -> Outcome {
        machine.apply(call, isChecked: isChecked, events: &events)
    }

    /// Completes the entry and returns its events.
    package mutating func end(_ entry: Entry) -> [JobEvent] {
        index = entry.index
        recentEvents.append(events)
        if let position = machine.eventErasure.take() { recentEvents.erasePurged(before: position) }
        return events
    }

    /// Makes this the state of a new cluster after its entry `index`, without events; see `BoardMachine.beginGeneration`.
    package mutating func beginGeneration(
        _ generation: UInt64, at index: LogIndex, archivedFrom firsts: [ArchivePart: UInt64] = [:]
    ) {
        machine.beginGeneration(generation, archivedFrom: firsts)
        recentEvents = RecentEvents(capacity: 1, nextPosition: machine.lastPosition + 1)
        self.index = index
    }

    /// Sets log time back for a new cluster, unless it is no later than this; see `BoardMachine.rewound`.
    package mutating func rewind(to time: JobTimestamp) throws(BrokenInvariant) {
        if time < machine.now { machine = try machine.rewound(to: time) }
    }

    /// See `BoardMachine.takeReopened`.
    mutating func takeReopened() -> [String] { machine.takeReopened() }

    /// Gives the archive all full pages that it lacks, beginning with what a snapshot contained.
    package mutating func record(in archive: any ArchiveRecorder) {
        if machine.hasArchive { archive.beginArchive() }
        if machine.format.has(.fastChecksums) { archive.useFastChecksums() }
        if !recentEvents.hasJournal { recentEvents.beginRecording(at: archive.next) }
        if machine.finished == nil, archive.storesFinishedJobs { beginStoring() }
        while let page = recentEvents.takePage() { archive.write(page) }
        for page in takeFinished(atLeast: 1)?.filledParts ?? [] { archive.store(page) }
    }

    /// The log is applied. If the archive has later events, they are cut off: the node will apply these entries again. From
    /// format 4 on they stay, since peers may have dropped their copies for them.
    package mutating func endReplay(into archive: any ArchiveRecorder) {
        record(in: archive)
        guard !machine.hasArchive else { return }
        archive.cutFinished(at: recentEvents.nextPosition)
        guard archive.next > recentEvents.nextPosition else { return }
        archive.cut(at: recentEvents.nextPosition)
        recentEvents.beginRecording(at: recentEvents.nextPosition)
    }

    /// Gives the archive all that it lacks, and lets go of it. No entry may follow.
    package mutating func endRecording(in archive: any ArchiveRecorder) {
        record(in: archive)
        if let page = recentEvents.takePage(onlyFull: false) { archive.write(page) }
        if let page = takeFinished(atLeast: 0) { archive.store(page) }
        machine.finished = nil
    }

    /// The next events for the journal; see `RecentEvents.takePage`.
    mutating func takePage(onlyFull: Bool = true) -> EventPage? { recentEvents.takePage(onlyFull: onlyFull) }

    private mutating func beginStoring() {
        machine.finished = []
        unstored = machine.lastPosition + 1
    }

    /// The jobs that were consumed since the last page; nil if they are fewer, or if nothing has happened.
    mutating func takeFinished(atLeast count: Int) -> FinishedPage? {
        guard machine.finished?.count ?? -1 >= count, machine.storesFinished, unstored <= machine.lastPosition else { return nil }
        let page = FinishedPage(positions: unstored..<machine.lastPosition + 1, jobs: machine.finished.take() ?? [], time: time)
        beginStoring()
        machine.finished?.reserveCapacity(page.jobs.count)
        return page
    }

    /// The finished jobs to store before a read. Even an empty page tells the archive where its jobs should end, and so that it
    /// lacks the last ones, for example those that a snapshot has skipped.
    mutating func takeFinishedForRead() -> FinishedPage {
        if let page = takeFinished(atLeast: 0) { return page }
        return FinishedPage(positions: unstored..<unstored, jobs: [], time: time)
    }

    private var time: UInt64 { machine.hasArchive ? UInt64(clamping: machine.now.milliseconds) : 0 }

    /// This state replaces the one with these recent events, and continues its archive.
    mutating func continueRecording(of former: RecentEvents, storesFinished: Bool) {
        recentEvents.continueRecording(of: former)
        if storesFinished { beginStoring() }
    }

    /// From now on the machine hands over the large details that commands set, and `moveDetails` must take them.
    package mutating func collectDetails() { if machine.detailsChanges == nil { machine.detailsChanges = DetailsChanges() } }

    package mutating func takeDetailsChanges() -> DetailsChanges? {
        defer { machine.detailsChanges?.removeAll() }
        return machine.detailsChanges
    }

    mutating func moveDetails(to cache: inout DetailsCache) -> DetailsGrowth.Step {
        let step = machine.detailsChanges.map { cache.take($0) } ?? DetailsGrowth.Step()
        machine.detailsChanges?.removeAll()
        return step
    }

    /// Changes the finished jobs that wait for the archive, and have only a reference to their details.
    mutating func changeUnfilledFinished(_ change: (inout FinishedJob, DetailsReference) throws -> Void) rethrows {
        guard var finished = machine.finished.take() else { return }
        defer { machine.finished = finished }
        for offset in finished.indices {
            if let reference = finished[offset].job.detailsReference { try change(&finished[offset], reference) }
        }
    }

    /// Continues to build indexes of names; see `BoardMachine.buildNameIndexes`.
    package mutating func buildNameIndexes(records: Int) {
        _ = machine.buildNameIndexes(records: records)
    }

    /// Applies an entry whose outcomes are not needed.
    package mutating func replay(_ entry: Entry, blockDecoder: BlockDecoder) throws(ApplyError) -> [JobEvent] {
        let calls = try Self.commands(in: entry, blockDecoder: blockDecoder)
        let configuration = try Self.configuration(in: entry)
        begin(entry)
        if let configuration { configure(configuration) }
        calls.lendEach { machine.replay($0, events: &events) }
        return end(entry)
    }
}

/// An entry that can't be applied: it is damaged, or of a kind that this version does not know.
package struct ApplyError: Error, Sendable, CustomStringConvertible {
    package var description: String
}
