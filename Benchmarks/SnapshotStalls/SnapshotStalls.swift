import Consensus
import Foundation
import BoardState
import NodeEngine

/// Measures how long a node's turn is delayed while another thread writes a snapshot from a copy of the state: the time to apply
/// a block of 100 commands with and without such a copy. Also measures the time and the bytes to write and to read a snapshot.
///
///     JOBBOARD_STALLS=1 swift run -c release SnapshotStalls [jobs] [blocks]
///     JOBBOARD_STALLS=1 swift run -c release SnapshotStalls throughput [jobs on the board] [jobs]
///
/// The second form only posts, claims and consumes jobs, so that `perf stat` can count the instructions.
@main
struct SnapshotStalls {
    static func main() {
        let arguments = CommandLine.arguments.dropFirst()
        let numbers = arguments.compactMap { Int($0) }
        if arguments.first == "throughput" {
            var load = Load(jobs: numbers.first ?? 0)
            let seconds = time { load.live(numbers.dropFirst().first ?? 1_000_000) }.cpu
            print("\(Int(Double(numbers.dropFirst().first ?? 1_000_000) / seconds)) jobs per second of CPU")
            return
        }
        measure(jobs: numbers.first ?? 1_000_000, blocks: numbers.dropFirst().first ?? 4000)
    }

    private static func measure(jobs: Int, blocks: Int) {
        var load = Load(jobs: jobs)
        print("\(jobs) jobs on the board, \(load.state.history.count) events remembered")
        report("without a copy", (0..<blocks).map { _ in load.applyBlock() })

        let writer = Writer(load.state)
        report("while a copy is written", alive(writer, &load, blocks))
        print("written at the same time: \(writer.result)")
        report("after the copy was released", (0..<blocks).map { _ in load.applyBlock() })
        read(load)
    }

    /// Applies blocks until the snapshot is written, but at least `blocks` of them.
    private static func alive(_ writer: Writer, _ load: inout Load, _ blocks: Int) -> [Span] {
        var spans: [Span] = []
        while spans.count < blocks || !writer.isDone { spans.append(load.applyBlock()) }
        return spans
    }

    private static func read(_ load: Load) {
        var pieces: [[UInt8]] = []
        let writing = time { SnapshotEncoder.encode(load.state) { pieces.append($0) } }
        let bytes = pieces.reduce(0) { $0 + $1.count }
        print("written alone: \(bytes) bytes in \(writing)")
        var again: AppliedState?
        let reading = time {
            var decoder = SnapshotDecoder(limits: BoardLimits(), rememberedEvents: 100_000)
            do {
                for piece in pieces { try decoder.take(piece) }
                again = try decoder.finish()
            } catch {
                preconditionFailure("\(error)")
            }
        }
        precondition(
            again.map { Fingerprint.of($0.machine) } == Fingerprint.of(load.state.machine), "the state that was read has changed")
        print("read: \(reading)")
    }

    private static func report(_ what: String, _ spans: [Span]) {
        func line(_ name: String, _ seconds: [Double]) -> String {
            let sorted = seconds.sorted()
            func text(_ value: Double) -> String { String(format: "%.3f", value * 1000) }
            return "\(name): first \(text(seconds[0])) median \(text(sorted[sorted.count / 2]))"
                + " p99 \(text(sorted[sorted.count * 99 / 100])) longest \(text(sorted[sorted.count - 1]))"
        }
        print("\(what): \(spans.count) blocks, ms; \(line("CPU", spans.map(\.cpu))); \(line("clock", spans.map(\.wall)))")
    }
}

/// Writes a snapshot on a separate thread.
private final class Writer: @unchecked Sendable {
    private let lock = NSLock()
    private var (done, text) = (false, "")
    private var state: AppliedState?

    init(_ state: AppliedState) {
        self.state = state.forSaving
        Thread { [self] in write() }.start()
    }

    private func write() {
        var bytes = 0
        let span = time {
            // Taken out, so that this thread frees the copy, as a node's writer does.
            if let state = state.take() { SnapshotEncoder.encode(state) { bytes += $0.count } }
        }
        lock.withLock { (done, text) = (true, "\(bytes) bytes in \(span)") }
    }

    var isDone: Bool { lock.withLock { done } }
    var result: String { lock.withLock { text } }
}

/// How many seconds something took: processor time of the thread, which excludes other programs, and elapsed time.
struct Span: CustomStringConvertible {
    var cpu: Double
    var wall: Double
    var description: String { String(format: "%.3f s of CPU, %.3f s by the clock", cpu, wall) }
}

func time(_ work: () -> Void) -> Span {
    func now(_ clock: clockid_t) -> Double {
        var moment = timespec()
        clock_gettime(clock, &moment)
        return Double(moment.tv_sec) + Double(moment.tv_nsec) / 1e9
    }
    let (cpu, wall) = (now(CLOCK_THREAD_CPUTIME_ID), now(CLOCK_MONOTONIC))
    work()
    return Span(cpu: now(CLOCK_THREAD_CPUTIME_ID) - cpu, wall: now(CLOCK_MONOTONIC) - wall)
}
