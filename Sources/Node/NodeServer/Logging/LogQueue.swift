package import NodeEngine
package import WireFormat

/// Log lines that wait to be written to a file. A thread of its own writes them, so that logging never blocks on a slow reader of
/// that file.
///
/// Bounded in lines and bytes. Lines that don't fit are dropped and counted; a further line reports how many, once there is
/// capacity again.
///
/// `@unchecked`: mutable state is guarded by `condition`.
package final class LogQueue: @unchecked Sendable {
    private struct State {
        var lines: [[UInt8]] = []
        var byteCount = 0
        /// Lines that were taken from `lines` and are being written.
        var writing = 0
        var writingBytes = 0
        var dropped: UInt64 = 0
        /// Lines that were dropped and not yet reported.
        var untold: UInt64 = 0
        var isEnding = false
    }

    private let file: Int32
    private let lineLimit: Int
    private let byteLimit: Int
    private let mark: @Sendable (UInt64) -> String
    private let condition = Condition()
    private var state = State()

    /// `file`: a descriptor that stays open until the process ends. `mark`: makes the line that reports how many lines were
    /// dropped.
    package init(
        file: Int32, budgets: Budgets = Budgets(),
        mark: @escaping @Sendable (UInt64) -> String = { "\($0) log lines were dropped" }
    ) {
        self.file = file
        lineLimit = budgets[.logLines]
        byteLimit = budgets[.logBytes]
        self.mark = mark
        // Without the thread, lines are dropped and counted once the queue is full.
        try? SystemThread.start("log") { self.write() }
    }

    /// Adds a line, which is given without a newline.
    package func add(_ line: String) {
        let bytes = Array(line.utf8) + [UInt8(ascii: "\n")]
        condition.withLock {
            guard state.lines.count + state.writing < lineLimit,
                state.byteCount + state.writingBytes + bytes.count <= byteLimit
            else {
                state.dropped += 1
                state.untold += 1
                return
            }
            state.lines.append(bytes)
            state.byteCount += bytes.count
            condition.broadcast()
        }
    }

    /// Waits until everything has been written, at most this long: a reader that has stopped must not keep the process from
    /// ending.
    package func flush(within seconds: Double) {
        condition.withLock {
            condition.wait(atMost: seconds) { state.lines.isEmpty && state.writing == 0 && state.untold == 0 }
        }
    }

    /// Ends the thread once it has written what is left; for tests.
    package func end() {
        condition.withLock {
            state.isEnding = true
            condition.broadcast()
        }
    }

    /// The use of the budget for log lines.
    package var reading: BudgetReading {
        condition.withLock {
            BudgetReading(
                name: Budget.logLines.name, used: UInt64(state.lines.count + state.writing), limit: UInt64(lineLimit),
                refused: state.dropped)
        }
    }

    private func write() {
        // After an error the lines are lost, since there is nowhere else to report it.
        while let bytes = next() { _ = BlockingOutput.write(bytes, to: file) }
    }

    /// Takes all waiting lines, followed by a line about dropped ones if there are any. Blocks while there is nothing to write;
    /// returns nil after `end`.
    private func next() -> [UInt8]? {
        condition.withLock {
            state.writing = 0
            state.writingBytes = 0
            condition.broadcast()
            condition.wait { !state.lines.isEmpty || state.untold > 0 || state.isEnding }
            guard !state.lines.isEmpty || state.untold > 0 else { return nil }
            var bytes: [UInt8] = []
            bytes.reserveCapacity(state.byteCount)
            for line in state.lines { bytes += line }
            if state.untold > 0 { bytes += Array((mark(state.untold) + "\n").utf8) }
            state.writing = state.lines.count
            state.writingBytes = state.byteCount
            state.lines.removeAll(keepingCapacity: true)
            state.byteCount = 0
            state.untold = 0
            return bytes
        }
    }
}
