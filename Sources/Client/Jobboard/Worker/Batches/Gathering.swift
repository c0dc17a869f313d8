import BoardRules

/// The part of a `JobLoop` that keeps the claimed jobs of a batch handler until they are due and a slot is free.
struct Gathering {
    typealias Group = ThrowingTaskGroup<JobLoop.Step, any Error>

    /// The result of one of its child tasks.
    enum Event: Sendable {
        /// The claim of a job has ended before its batch began.
        case lost(fence: UInt64, WorkerSession.End)
        /// A job that was in no batch is done with.
        case released
        /// A batch of this many jobs is done with.
        case ran(Int, JobboardWorker.CannotRun?)
        case alarm(Duration)
        /// A task that only waits was cancelled.
        case cancelled
    }

    private let loop: JobLoop
    private let batching: Batching
    private var queues: [BatchQueue] = []
    private var alarm: (time: Duration, task: Task<JobLoop.Step, any Error>)?
    private var lastClaim: Task<JobLoop.Step, any Error>?
    /// The smallest bound among the jobs of the latest claim that have lost claims before.
    private var suspectsBound: Int?
    /// The jobs that are gathered, running or being reported.
    private(set) var held = 0 {
        didSet { if (held > 0) != (oldValue > 0) { loop.configuration.isBusy(held > 0) } }
    }

    init(_ batching: Batching, loop: JobLoop) {
        self.loop = loop
        self.batching = batching
    }

    /// How many jobs to claim if a slot is free. With several sources, it isn't known which batch they will be for.
    var wanted: Int {
        let gathered: Int = loop.hasOneKindOfJob ? queues.reduce(0) { $0 + $1.members.count } : 0
        return min(batching.size - gathered, loop.maxClaims - held, suspectsBound ?? .max)
    }

    /// Starts a claim, which ends early if a batch takes the last slot meanwhile.
    mutating func claim(in group: inout Group, _ body: @escaping @Sendable () async throws -> JobLoop.Step) {
        lastClaim = Self.add(to: &group, body)
    }

    mutating func gather(_ jobs: [Job], _ session: WorkerSession, in group: inout Group) {
        held += jobs.count
        suspectsBound = jobs.filter { $0.lostClaims > 0 }.map(batching.bound).min()
        // A job can come back before the loss of its earlier claim is noticed.
        let boards = Dictionary(jobs.map { ($0.id, $0.board) }) { first, _ in first }
        release(in: &group) { boards[$0.job.id] == $0.job.board }
        let now = loop.clock.now
        for job in jobs {
            let context = JobboardWorker.Context(job, loop: loop)
            guard context.steps.savedOutcome == nil, let input = try? batching.decode(context) else {
                group.addTask { [loop] in
                    _ = await loop.handleToEnd(job, session)
                    return .batch(.released)
                }
                continue
            }
            let fence: UInt64 = job.fence ?? 0
            let watch = Self.add(to: &group) {
                guard let end = await session.end(of: fence) else { return .batch(.cancelled) }
                return .batch(.lost(fence: fence, end))
            }
            let member = BatchQueue.Member(
                shown: context.job, job: job, input: input, session: session, due: now + batching.wait(for: job),
                deadline: job.maxRun.map { now + $0 / 2 }, watch: watch)
            let bound = batching.bound(for: job)
            if let index = queues.firstIndex(where: { $0.accepts(job, bound: bound) }) {
                queues[index].append(member)
            } else {
                queues.append(BatchQueue(member, bound: bound))
            }
        }
    }

    mutating func note(_ event: Event, in group: inout Group) {
        switch event {
        case .lost(let fence, _): release(in: &group) { $0.job.fence == fence }
        case .released: held -= 1
        case .ran(let count, let trouble):
            held -= count
            group.addTask { .handled(trouble) }
        case .alarm(let time): if alarm?.time == time { alarm = nil }
        case .cancelled: break
        }
    }

    /// Starts the batches that are due, and returns their number. It must be called after every event.
    /// - Parameter isOpen: false to give the jobs back instead.
    mutating func advance(freeSlots: Int, isOpen: Bool, in group: inout Group) -> Int {
        if !isOpen { release(in: &group) { _ in true } }
        let now = loop.clock.now
        var batches: [[BatchQueue.Member]] = []
        while batches.count < freeSlots, let batch = takeBatch(dueAt: now) { batches.append(batch) }
        // One that has lost claims may end this process again. The others must be back on the board by then, or they would share
        // all its lost claims.
        let returns = suspectsBound == nil ? [] : release(in: &group) { $0.job.lostClaims > 0 }
        for batch in batches {
            group.addTask { [loop, batching] in
                for task in returns { _ = await task.result }
                return .batch(.ran(batch.count, await loop.run(batch, with: batching)))
            }
        }
        let started = batches.count
        if queues.contains(where: { $0.deadline.map { $0 <= now } ?? false }) {
            release(in: &group) { $0.deadline.map { $0 <= now } ?? false }
        }
        let hasSlot = started < freeSlots
        if !hasSlot || !isOpen { lastClaim.take()?.cancel() }
        setAlarm(to: hasSlot ? queues.lazy.map(\.due).min() : queues.lazy.compactMap(\.deadline).min(), in: &group)
        return started
    }

    private mutating func takeBatch(dueAt now: Duration) -> [BatchQueue.Member]? {
        let canGrow = held < loop.maxClaims
        let due = queues.indices.filter { !canGrow || queues[$0].isFull || queues[$0].due <= now }
        guard let index = due.min(by: { queues[$0].firstFence < queues[$1].firstFence }) else { return nil }
        let batch = queues[index].takeBatch()
        if queues[index].members.isEmpty { queues.remove(at: index) }
        return batch
    }

    /// Gives these jobs back unstarted, or reports the end of their runs if their claims have ended.
    @discardableResult
    private mutating func release(
        in group: inout Group, where isReleased: (BatchQueue.Member) -> Bool
    ) -> [Task<JobLoop.Step, any Error>] {
        let members = queues.indices.flatMap { queues[$0].take(where: isReleased) }
        queues.removeAll { $0.members.isEmpty }
        return members.map { member in
            Self.add(to: &group) { [loop] in
                if let end = await member.stopWatching() {
                    await loop.drop(member.job, end)
                } else {
                    await loop.abandon(unstarted: member.job)
                }
                return .batch(.released)
            }
        }
    }

    private mutating func setAlarm(to time: Duration?, in group: inout Group) {
        guard time != alarm?.time else { return }
        alarm.take()?.task.cancel()
        guard let time else { return }
        let task = Self.add(to: &group) { [clock = loop.clock] in
            do { try await clock.sleep(until: time) } catch { return .batch(.cancelled) }
            return .batch(.alarm(time))
        }
        alarm = (time, task)
    }

    /// Adds a child task that can also be cancelled alone.
    private static func add(
        to group: inout Group, _ body: @escaping @Sendable () async throws -> JobLoop.Step
    ) -> Task<JobLoop.Step, any Error> {
        let task = Task { try await body() }
        group.addTask {
            try await withTaskCancellationHandler {
                try await task.value
            } onCancel: {
                task.cancel()
            }
        }
        return task
    }
}
