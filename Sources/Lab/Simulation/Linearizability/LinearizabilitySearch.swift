import Consensus

/// Searches for an order of one job's operations that explains all answers. This is Wing and Gong's algorithm with Lowe's cache
/// of configurations already tried ("Testing for linearizability", 2017), as in Porcupine.
///
/// The cache is keyed by the job's possible states and a 128-bit sum over the operations ordered so far, instead of the set
/// itself. Two sets with the same sum could hide or invent a violation; the odds are about 2^-100.
struct LinearizabilitySearch {
    enum Result: Equatable {
        case explained
        /// No order explains this step's answer; `after` are the possible states at the end of the longest order found.
        case stuck(step: Int, after: [ModelJob], ordered: Int)
        case tooHard
    }

    private struct Tried: Hashable {
        var first: UInt64
        var second: UInt64
        var jobs: [ModelJob]
    }

    private struct Choice {
        var entry: Int
        var jobs: [ModelJob]
    }

    private let model: JobModel
    private let steps: [ModelStep]
    /// A doubly linked list of calls and returns by time. Entry 2i is the call of step i, 2i + 1 its return, and `head` the
    /// sentinel.
    private var next: [Int]
    private var previous: [Int]
    private let head: Int
    private var unexplained = 0
    private var jobs = [ModelJob()]
    private var sum: (UInt64, UInt64) = (0, 0)
    private var tried: Set<Tried> = []
    private var choices: [Choice] = []
    private var deepest = Result.stuck(step: 0, after: [], ordered: -1)

    init(_ steps: [ModelStep], _ model: JobModel) {
        self.steps = steps
        self.model = model
        head = 2 * steps.count
        next = Array(repeating: head, count: head + 1)
        previous = next
        var entries: [(time: UInt64, isReturn: Int, entry: Int)] = []
        for (offset, step) in steps.enumerated() {
            entries.append((step.called, 0, 2 * offset))
            if step.answer != .unknown {
                // At equal times, calls sort before returns: operations that touch count as overlapping.
                entries.append((step.returned, 1, 2 * offset + 1))
                unexplained += 1
            }
        }
        entries.sort { ($0.time, $0.isReturn, $0.entry) < ($1.time, $1.isReturn, $1.entry) }
        var last = head
        for entry in entries {
            next[last] = entry.entry
            previous[entry.entry] = last
            last = entry.entry
        }
        next[last] = head
        previous[head] = last
    }

    /// - Parameter effort: the number of states to try before giving up.
    mutating func run(effort: Int) -> Result {
        var entry = next[head]
        while unexplained > 0 {
            let offset = entry / 2
            if entry % 2 == 0, entry != head, take(offset, entry) {
                guard tried.count < effort else { return .tooHard }
                entry = next[head]
            } else if entry % 2 == 0, entry != head {
                entry = next[entry]
            } else {
                // This operation returned without being ordered, and later ones can't go before it: backtrack.
                noteStuck(offset)
                guard let choice = choices.popLast() else { return deepest }
                undo(choice)
                entry = next[choice.entry]
            }
        }
        return .explained
    }

    private mutating func take(_ offset: Int, _ entry: Int) -> Bool {
        let after = model.after(jobs, steps[offset])
        guard !after.isEmpty else { return false }
        let mark = Self.mark(offset)
        let state = Tried(first: sum.0 &+ mark.0, second: sum.1 &+ mark.1, jobs: after)
        guard tried.insert(state).inserted else { return false }
        choices.append(Choice(entry: entry, jobs: jobs))
        jobs = after
        sum = (state.first, state.second)
        unlink(entry)
        if steps[offset].answer != .unknown {
            unlink(entry + 1)
            unexplained -= 1
        }
        return true
    }

    private mutating func undo(_ choice: Choice) {
        let offset = choice.entry / 2
        let mark = Self.mark(offset)
        jobs = choice.jobs
        sum = (sum.0 &- mark.0, sum.1 &- mark.1)
        if steps[offset].answer != .unknown {
            relink(choice.entry + 1)
            unexplained += 1
        }
        relink(choice.entry)
    }

    private mutating func noteStuck(_ offset: Int) {
        if case .stuck(_, _, let ordered) = deepest, choices.count > ordered {
            deepest = .stuck(step: offset, after: jobs, ordered: choices.count)
        }
    }

    private mutating func unlink(_ entry: Int) {
        next[previous[entry]] = next[entry]
        previous[next[entry]] = previous[entry]
    }

    /// The removed entry still knows its neighbours.
    private mutating func relink(_ entry: Int) {
        next[previous[entry]] = entry
        previous[next[entry]] = entry
    }

    private static func mark(_ offset: Int) -> (UInt64, UInt64) {
        var random = SplitMix64(seed: UInt64(offset) &* 0x9e37_79b9_7f4a_7c15 ^ 0x5bd1_e995)
        return (random.next(), random.next())
    }
}
