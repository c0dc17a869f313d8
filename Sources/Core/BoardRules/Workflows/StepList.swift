/// A job's steps, in the order in which they were recorded.
///
/// Each change of a job copies its fields, so the steps are in pages that the copies share.
package struct StepList: Sendable, Equatable, RandomAccessCollection {
    private final class Page: Sendable, Equatable {
        let steps: [JobStep]
        /// The hashes of the steps' names, so that a search touches no step but the right one.
        let hashes: [UInt32]

        init(_ steps: [JobStep], hashes: [UInt32]) {
            self.steps = steps
            self.hashes = hashes
        }

        static func == (left: Page, right: Page) -> Bool { left === right || left.steps == right.steps }
    }

    private static var pageLength: Int { 64 }

    private var pages: [Page] = []
    /// Shorter than a page.
    private var tail: [JobStep] = []
    /// The offsets of the steps that wait for a time or a signal, ascending.
    package private(set) var open: [Int] = []
    /// The sum of `JobStep.byteCount`.
    package private(set) var bytes = 0
    /// The number of steps that are not `isPlain`.
    private var unusual = 0
    /// The number of steps that are `isUnhandled`.
    package private(set) var unhandled = 0
    /// The highest `JobStep.order`. A step that has one is only replaced by a step with the same.
    package private(set) var lastOrder: UInt32 = 0

    package init() {}
    package init(_ steps: some Sequence<JobStep>) { for step in steps { append(step) } }

    package var startIndex: Int { 0 }
    package var endIndex: Int { pages.count * Self.pageLength + tail.count }
    package var arePlain: Bool { unusual == 0 }
    /// When the next sleep ends or wait times out.
    package var firstDeadline: JobTimestamp? { open.lazy.compactMap { self[$0].until }.min() }

    /// A new step must keep the name.
    package subscript(offset: Int) -> JobStep {
        get {
            let (page, index) = offset.quotientAndRemainder(dividingBy: Self.pageLength)
            return page < pages.count ? pages[page].steps[index] : tail[index]
        }
        set {
            tally(self[offset], at: offset, -1)
            tally(newValue, at: offset, 1)
            let (page, index) = offset.quotientAndRemainder(dividingBy: Self.pageLength)
            guard page < pages.count else {
                tail[index] = newValue
                return
            }
            var steps = pages[page].steps
            steps[index] = newValue
            pages[page] = Page(steps, hashes: pages[page].hashes)
        }
    }

    package mutating func append(_ step: JobStep) {
        tally(step, at: endIndex, 1)
        tail.append(step)
        guard tail.count == Self.pageLength else { return }
        pages.append(Page(tail, hashes: tail.map { Self.hash($0.name) }))
        tail = []
    }

    package func offset(of name: String) -> Int? {
        if let index = tail.lastIndex(where: { $0.name.hasSameBytes(as: name) }) { return pages.count * Self.pageLength + index }
        guard !pages.isEmpty else { return nil }
        let hash = Self.hash(name)
        for number in pages.indices.reversed() where pages[number].hashes.contains(hash) {
            guard let index = pages[number].steps.firstIndex(where: { $0.name.hasSameBytes(as: name) }) else { continue }
            return number * Self.pageLength + index
        }
        return nil
    }

    /// The offset of the oldest pending wait for a signal.
    package func firstWait(for signal: String) -> Int? { open.first { self[$0].signal?.hasSameBytes(as: signal) == true } }

    private mutating func tally(_ step: JobStep, at offset: Int, _ sign: Int) {
        bytes += sign * step.byteCount
        if !step.isPlain { unusual += sign }
        if step.isUnhandled { unhandled += sign }
        lastOrder = Swift.max(lastOrder, step.order)
        guard step.isOpen else { return }
        let place = open.lastIndex { $0 < offset }.map { $0 + 1 } ?? 0
        if sign > 0 { open.insert(offset, at: place) } else { open.remove(at: place) }
    }

    private static func hash(_ name: String) -> UInt32 {
        var mixer = Mixer()
        mixer.combine(name)
        return UInt32(truncatingIfNeeded: mixer.value)
    }
}
