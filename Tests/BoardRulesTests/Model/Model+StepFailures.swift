import BoardRules
import Primitives

/// The failed attempts of steps. Only jobs without children, races and holds have attempts in these tests.
extension Model {
    /// What format 7 adds to a `Run`, and what attempts do.
    struct FormatSeven {
        var stepFailures = 0
        var needsAttempts = false
        /// The number of signals that the job was started for.
        var startingSignals = 0
        var hasLostOutput = false
    }

    /// The errors of these tests, and how people see them.
    static let errorTexts = ["{}": "{}", #"{"type":"E","message":"no","stack":"at f"}"#: "E: no\nat f"]

    /// Before the job's first attempt is added: the errors that it has got over are handled.
    func beginAttempts(of item: Item) {
        guard !item.run.seventh.needsAttempts else { return }
        item.run.seventh.needsAttempts = true
        for entry in item.run.entries where entry.hasFailed && hasGoneOn(item, after: entry) { entry.isHandled = true }
    }

    func noteFailures(among steps: [NewStep], of item: Item) {
        for step in steps where step.isFailure && format >= .seven {
            note(.stepFailed)
            emit(.failed, item)
            item.run.seventh.stepFailures += 1
            let text = Self.errorTexts[String(decoding: step.value, as: UTF8.self)] ?? ""
            item.lastFailure = "step '\(step.attemptOf ?? step.name)': \(text)"
        }
    }

    func endBackoffsOfSteps(of item: Item, by rule: Rule) {
        for entry in item.run.backoffs {
            note(rule)
            entry.until = now
            end(entry, of: item, as: .done, entry.value)
        }
        wakeIfDone(item)
    }

    /// A step that a restore reopens, or that has not ended, has all its attempts again.
    func withdrawAttempts(of item: Item, reopened: [Entry]) {
        for entry in item.run.entries where entry.state != .withdrawn {
            guard let name = entry.attemptOf, item.run.entry(name) == nil || reopened.contains(where: { $0.name == name }) else {
                continue
            }
            entry.state = .withdrawn
            entry.endedAt = entry.endedAt ?? now
            entry.order = 0
        }
    }
}

extension Model.Run {
    var backoffs: [Model.Entry] { pending.filter { $0.attemptOf != nil } }
    /// Only a reset restores such a job.
    var needsReset: Bool { hookJob != nil || entries.contains { $0.state == .failed && $0.isHandled } }

    func failedAttempts(of name: String) -> Int { entries.count { $0.attemptOf == name && $0.state != .withdrawn } }
}
