/// Finds the dependants of a job, and the parts of a batch, among all jobs in memory. It follows from the jobs' records.
struct ParentIndex: Sendable {
    struct Part: Sendable, Comparable {
        let part: BatchPart
        var slot = Slot.nowhere

        static func < (left: Part, right: Part) -> Bool {
            (left.part.series, left.part.number) < (right.part.series, right.part.number)
        }

        static func == (left: Part, right: Part) -> Bool { left.part == right.part }
    }

    private var links = SortedPages<ParentLink>()
    /// The links of the jobs that still need their parents.
    private var pins = SortedPages<ParentLink>()
    /// For each trashed job with pins, a link to its whole board.
    private var trashed = SortedPages<ParentLink>()
    private var parts = SortedPages<Part>()

    // MARK: Links

    /// A job comes into memory.
    mutating func insert(_ job: JobRecord, in slot: Slot) {
        if let part = job.extras?.values.part { parts.insert(Part(part: part, slot: slot)) }
        for link in job.parentLinks(in: slot) { links.insert(link) }
    }

    mutating func remove(_ job: JobRecord, in slot: Slot) {
        if let part = job.extras?.values.part { parts.remove(Part(part: part)) }
        for link in job.parentLinks(in: slot) { links.remove(link) }
    }

    /// The job's range of parts now ends at `last`. `job`: as it was before.
    mutating func closeRange(of job: JobRecord, in slot: Slot, at last: UInt64) {
        guard let old = job.batchLink(in: slot) else { return }
        var new = old
        new.through = last
        links.remove(old)
        links.insert(new)
        if pins.removeIfPresent(old) { pins.insert(new) }
    }

    /// The first part of a series after a number.
    func part(after part: BatchPart) -> Part? {
        var location = parts.location(after: Part(part: part))
        return parts.element(from: &location).flatMap { $0.part.series == part.series ? $0 : nil }
    }

    /// The dependants of a job that were posted after a position, each once, in posting order.
    func dependants(of job: Job, on board: BoardIndex, after start: UInt64) -> some Sequence<ParentLink> {
        let ranges = job.extras?.values.part.map { links.ranges(with: $0, on: board, most: .max) } ?? []
        let heads = (ranges + [ParentLink(board: board, source: .job(job.position))])
            .compactMap { links.next(after: $0.with(position: start)) }
        return sequence(state: heads) { [links] heads in
            guard let next = heads.min(by: { $0.position < $1.position }) else { return nil }
            heads = heads.compactMap { $0.position == next.position ? links.next(after: $0) : $0 }
            return next
        }
    }

    // MARK: Pins

    var hasPins: Bool { !pins.isEmpty }

    /// Whether an unfinished job was posted after this one. `most`: the number of ranges to look at.
    func isNeeded(_ job: JobRecord, most: Int = 16) -> Bool {
        pins.next(after: ParentLink(board: job.board, source: .job(job.position))) != nil
            || job.extras?.values.part.map { !pins.ranges(with: $0, on: job.board, most: most).isEmpty } ?? false
    }

    /// One of the unfinished jobs that were posted after this one.
    func dependant(thatPins job: JobRecord) -> Slot? {
        if let link = pins.next(after: ParentLink(board: job.board, source: .job(job.position))) { return link.slot }
        guard let part = job.extras?.values.part, let range = pins.ranges(with: part, on: job.board, most: 16).first else {
            return nil
        }
        return pins.next(after: range)?.slot
    }

    func firstTrashedWithPins(on board: BoardIndex) -> Slot? {
        trashed.next(after: ParentLink(board: board, source: .whole))?.slot
    }

    /// Follows a change of state of a job that has parents. `old` is nil for a new job, `new` for one that is purged. Returns
    /// the pins that it has lost.
    mutating func movePins(of job: JobRecord, in slot: Slot, from old: JobState?, to new: JobState?) -> [ParentLink] {
        if old == nil { for link in job.parentLinks(in: slot) { pins.insert(link) } }
        if old == .trashed { trashed.remove(job.link(from: .whole, in: slot)) }
        if new == .trashed { trashed.insert(job.link(from: .whole, in: slot)) }
        guard new == nil || new == .complete else { return [] }
        let own = job.parentLinks(in: slot)
        for link in own { pins.remove(link) }
        return own
    }

    /// Whether any job pins the parent, or the range of parts, of this link.
    func hasPin(like link: ParentLink) -> Bool { pins.next(after: link.with(position: 0)) != nil }

    /// Compares with what the jobs say.
    /// `jobs`: at least those with extras.
    func check(against jobs: [Slot], in slots: JobSlots) throws(BrokenInvariant) {
        var all = [ParentLink]()
        var pinning = [ParentLink]()
        var numbered = [Part]()
        var inTrash = 0
        for slot in jobs {
            guard let values = slots[slot].extras?.values else { continue }
            if let part = values.part { numbered.append(Part(part: part, slot: slot)) }
            let own = slots[slot].parentLinks(in: slot)
            all += own
            guard slots[slot].hasPins else { continue }
            pinning += own
            if slots[slot].state == .trashed { inTrash += 1 }
        }
        try require(links.all == all.sorted() && parts.all == numbered.sorted(), "links or parts differ from a recount")
        try require(pins.all == pinning.sorted() && trashed.count == inTrash, "the pins differ from a recount")
    }
}

extension JobRecord {
    /// Whether the job keeps its parents in memory.
    var hasPins: Bool { extras?.values.parents != nil && state != .complete && !has(.hasLostPins) }

    fileprivate func link(from source: DependencySource, in slot: Slot) -> ParentLink {
        ParentLink(board: board, source: source, position: position, slot: slot)
    }

    fileprivate func batchLink(in slot: Slot) -> ParentLink? {
        guard let range = extras?.values.parents?.batch, range.series != 0 else { return nil }
        var link = link(from: .group(range.series), in: slot)
        link.after = range.after
        link.through = range.through ?? .max
        return link
    }

    fileprivate func parentLinks(in slot: Slot) -> [ParentLink] {
        guard let parents = extras?.values.parents else { return [] }
        let positions = Set(parents.jobs.map(\.position) + (parents.poster.map { [$0.position] } ?? []))
        return positions.sorted().map { link(from: .job($0), in: slot) } + (batchLink(in: slot).map { [$0] } ?? [])
    }
}
