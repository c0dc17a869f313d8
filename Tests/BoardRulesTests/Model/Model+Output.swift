import BoardRules
import BoardState
import Primitives

/// What jobs emit, what of it is void, and the budgets for it.
extension Model {
    /// An entry of a job's output.
    struct Line: Equatable {
        var kind = OutputEntry.Kind.value
        var topic = ""
        var step: String?
        var value: [UInt8] = []
        var attempt = 0
        /// The documents say only that positions rise, so the model has its own.
        var serial = 0
        /// In a void: the first serial that it covers.
        var from = 0

        var bytes: Int { 32 + topic.utf8.count + (step?.utf8.count ?? 0) + (kind == .void ? 8 : value.count) }

        func hasScope(of other: Line) -> Bool { topic == other.topic && step == other.step }
    }

    final class Output {
        let item: Item
        let board: String
        var lines: [Line] = []
        /// The serial of the last line that had to make room.
        var lostThrough = 0
        var changedAt = 0
        /// By fence: how many values each claim has emitted.
        var emitted: [UInt64: Int] = [:]
        /// The values that are neither final nor void, even if they had to make room.
        var drafts: [Line] = []
        /// What the next mark says, and the first serial that it stands for.
        var counts: (json: [UInt8], from: Int)?
        /// The first serial since the job has continued.
        var roundStart = 0
        var successor: JobID?

        init(of item: Item) {
            self.item = item
            board = item.board.name
        }

        var lineBytes: Int { lines.reduce(0) { $0 + $1.bytes } }
        var bytes: Int { lineBytes + (item.state == .complete ? StateCost.output + board.utf8.count : 0) }

        func trim(to most: Int) {
            while lineBytes > most { lostThrough = lines.removeFirst().serial }
        }

        func finishOutsideSteps() {
            drafts.removeAll { $0.step == nil }
            counts = nil
        }
    }

    func output(of item: Item) -> Output? { outputs.first { $0.item === item } }

    func nextSerial() -> Int {
        serial += 1
        return serial
    }

    func store(_ want: EmitRequest) throws {
        let item = try held(want.claim)
        let output = output(of: item) ?? Output(of: item)
        let fence = item.claim?.fence ?? 0
        let known = output.emitted[fence] ?? 0
        let total = Int(want.first) + want.values.count
        let new = want.values.suffix(max(0, total - known)).map { Line(topic: $0.topic, step: $0.step, value: $0.json) }
        let hasGap = want.first > known
        let tellsGap = hasGap && output.lines.last?.kind != .dropped
        note(.repeatedValues, if: new.count < want.values.count)
        guard total >= known, !new.isEmpty || tellsGap || want.isFinal || hasGap && want.counts != nil else { return }
        let scopes = firstOfEachScope(output.drafts + new.filter { !$0.topic.hasPrefix("$") })
        try require(scopes.count <= limits.outputDrafts, else: .tooLarge, by: .tooManyTopics)
        output.emitted[fence] = total
        if let json = want.counts { output.counts = (json, output.counts?.from ?? nextSerial()) }
        note(.gap, if: tellsGap)
        if tellsGap { output.lines.append(Line(kind: .dropped, serial: nextSerial())) }
        for var line in new {
            guard line.topic != EmitRequest.voidTopic else {
                voidDrafts(of: line.step, in: output, by: .voidByRun)
                continue
            }
            line.serial = nextSerial()
            line.attempt = 1 + (line.step.map(item.run.failedAttempts) ?? item.failures + item.lostClaims)
            output.lines.append(line)
            if line.topic != OutputEntry.logTopic { output.drafts.append(line) }
        }
        if want.isFinal {
            output.finishOutsideSteps()
            for mark in item.run.entries where mark.emittedFrom != nil && mark.value.count > 2 { mark.value = Array("{}".utf8) }
        }
        keep(output)
    }

    // MARK: Final or void

    private func firstOfEachScope(_ lines: [Line]) -> [Line] {
        lines.reduce(into: []) { firsts, line in if !firsts.contains(where: line.hasScope) { firsts.append(line) } }
    }

    private func void(_ values: [Line], in output: Output, by rule: Rule) {
        for first in firstOfEachScope(values) {
            note(rule)
            output.lines.append(Line(kind: .void, topic: first.topic, step: first.step, serial: nextSerial(), from: first.serial))
        }
    }

    private func voidDrafts(of step: String?, in output: Output, by rule: Rule) {
        void(output.drafts.filter { $0.step == step }, in: output, by: rule)
        output.drafts.removeAll { $0.step == step }
    }

    /// Before the new steps are added. `hasRoom`: for one more.
    func settleOutput(of item: Item, before steps: [NewStep], waits: Bool, hasRoom: Bool) {
        guard let output = output(of: item) else { return }
        for step in steps where step.deadline == nil && step.signal == nil && step.child == nil || step.attemptOf != nil {
            let name = step.attemptOf ?? step.name
            if step.isFailure { voidDrafts(of: name, in: output, by: .voidByFailure) }
            output.drafts.removeAll { $0.step == name }
        }
        let goesOn = waits || !steps.isEmpty
        note(.noRoomForMark, if: goesOn && output.counts != nil && !hasRoom)
        if goesOn, let counts = output.counts, hasRoom {
            note(.marked)
            let mark = add(NewStep(JobStep.emittedPrefix, .value(counts.json)), to: item)
            mark.emittedFrom = counts.from
            endIfPossible(mark, of: item)
        }
        if goesOn, hasRoom || output.counts == nil { output.finishOutsideSteps() }
        keep(output)
    }

    func voidDrafts(of item: Item) {
        guard let output = output(of: item), !output.drafts.isEmpty || output.counts != nil else { return }
        void(output.drafts, in: output, by: .voidByClaim)
        output.drafts = []
        output.counts = nil
        keep(output)
    }

    /// The job loses these steps. `startsOver`: and whatever else it has done since it last continued.
    func drop(_ entries: [Entry], of item: Item, startsOver: Bool) {
        closeRequests(entries.compactMap(\.taken), of: item)
        guard let output = output(of: item) else { return }
        let outside = startsOver ? 0 : entries.compactMap(\.emittedFrom).first ?? .max
        let repeated = output.lines.filter { line in
            line.kind == .value && line.topic != OutputEntry.logTopic && line.serial >= output.roundStart
                && (line.step == nil ? line.serial >= outside : entries.contains { $0.name == line.step })
        }
        if output.lostThrough > output.roundStart, output.lines.last?.kind != .dropped {
            output.lines.append(Line(kind: .dropped, serial: nextSerial()))
        }
        void(repeated, in: output, by: .voidByRestore)
        if startsOver { output.roundStart = nextSerial() }
        keep(output)
    }

    func continueOutput(of item: Item) {
        guard let output = output(of: item) else { return }
        output.drafts = []
        output.counts = nil
        output.roundStart = nextSerial()
        keep(output)
    }

    func endOutput(of item: Item, successor: Item?) {
        guard let output = output(of: item) ?? successor.map({ _ in Output(of: item) }) else { return }
        outputs.removeAll { $0.item.id == item.id && $0.board == output.board }
        output.successor = successor?.id
        keep(output)
    }

    // MARK: Budgets

    private func keep(_ output: Output) {
        if self.output(of: output.item) == nil { outputs.append(output) }
        output.changedAt = nextSerial()
        note(.jobOverBudget, if: output.lineBytes > limits.jobOutputBytes)
        output.trim(to: limits.jobOutputBytes)
        while case let excess = outputs.reduce(-limits.outputBytes, { $0 + $1.bytes }), excess > 0 {
            let loser = Self.loser(among: outputs.filter { $0.bytes > 0 }) { ($0.board, $0.bytes, $0.changedAt) }
            if loser.item.state == .complete, excess >= loser.lineBytes {
                note(.outputGivenUp)
                loser.item.run.seventh.hasLostOutput = true
                outputs.removeAll { $0 === loser }
            } else {
                note(.allOverBudget)
                loser.trim(to: max(0, loser.lineBytes - excess))
            }
        }
    }

    /// The oldest of the board that takes the most.
    static func loser<Kept>(among all: [Kept], _ facts: (Kept) -> (board: String, bytes: Int, serial: Int)) -> Kept {
        func rank(_ kept: Kept) -> (Int, Int) {
            (all.map(facts).filter { $0.board == facts(kept).board }.reduce(0) { $0 - $1.bytes }, facts(kept).serial)
        }
        return all.min { rank($0) < rank($1) }!
    }

    // MARK: Comparison

    /// Reads the output in small pages, as a follower of all topics and of one.
    func compareOutput(of item: Item, with machine: BoardMachine) throws {
        let output = output(of: item)
        for topic in [nil, "a"] {
            let what = "the output of job \(item.id.low) on \(item.board.name)"
            var entries = try machine.follow(OutputQuery(board: item.board.name, job: item.id, topic: topic, limit: 3))
            let end = entries.last?.kind == .end ? entries.removeLast() : nil
            try ModelDifference.check("the end of \(what)", end?.state, item.isOnBoard ? nil : item.state)
            try ModelDifference.check("the successor in \(what)", end?.successor, output?.successor)
            var lines = (output?.lines ?? []).filter { $0.kind == .dropped || topic ?? $0.topic == $0.topic }
            // The machine no longer knows which of the jobs that ended early have had output.
            let isUnsure = output == nil && item.state == .complete && reached.contains(.outputGivenUp) && !entries.isEmpty
            if output?.lostThrough ?? 0 > 0 || item.run.seventh.hasLostOutput || isUnsure {
                lines.insert(Line(kind: .dropped), at: 0)
            }
            let seen = entries.map {
                Line(kind: $0.kind, topic: $0.topic, step: $0.step, value: $0.value, attempt: Int($0.attempt))
            }
            let expected = lines.map { Line(kind: $0.kind, topic: $0.topic, step: $0.step, value: $0.value, attempt: $0.attempt) }
            try ModelDifference.check(what, seen, expected)
            let covered = lines.map { void in
                lines.indices.filter { offset in
                    let line = lines[offset]
                    return void.kind == .void && line.kind == .value && line.hasScope(of: void)
                        && (void.from..<void.serial).contains(line.serial)
                }
            }
            let voided = entries.map { void in entries.indices.filter { void.voids(entries[$0]) } }
            try ModelDifference.check("the void values in \(what)", voided, covered)
        }
    }
}
