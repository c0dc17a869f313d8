import BoardRules
import Foundation
import Testing
import WireFormat

/// `Docs/Limits.md` has the numbers of the code, apart from a few that are private to one file.
@Suite struct LimitsPageTests {
    private static let units: [String: Int] = [
        "KiB": 1024, "MiB": 1_048_576, "GiB": 1_073_741_824, "s": 1000, "h": 3_600_000, "days": 86_400_000,
        "years": 31_557_600_000,
    ]

    /// The numbers in a text, with sizes in bytes and times in milliseconds.
    private static func numbers(in text: String) -> [Int] {
        let words: [String] = text.filter { !",;".contains($0) }.components(separatedBy: " ")
        var found: [Int] = []
        for (word, next) in zip(words, words.dropFirst()) {
            if let number = Int(word) { found.append(number * units[next, default: 1]) }
        }
        return found
    }

    @Test func `the page of limits has the constants of the code`() throws {
        let page = try String(contentsOf: GeneratedPart.docs.appending(path: "Limits.md"), encoding: .utf8)
        let lines: [String] = page.components(separatedBy: "\n")
        func check(_ label: String, _ expected: Int...) {
            let row: String = lines.first { $0.hasPrefix("| " + label) } ?? ""
            #expect(Self.numbers(in: row) == expected, "the row '\(label)'")
        }
        let limits = BoardLimits()
        let lease = limits.leaseMilliseconds
        let session = limits.owningTTLMilliseconds
        check("size of the details", limits.jsonBytes)
        check("nesting", JSONSyntax.maxDepth)
        check("checkpoint", limits.checkpointBytes)
        check("progress", limits.progressBytes)
        check("failure", limits.failureBytes)
        check("name", limits.nameBytes)
        check("board name", limits.boardNameBytes)
        check("group name", limits.groupBytes)
        check("tags", limits.tags, limits.tagBytes)
        check("dependencies", limits.dependencies)
        check("lease", Int(lease.upperBound), Int(lease.lowerBound))
        check("delay", Int(limits.delayMilliseconds))
        check("steps", limits.steps, limits.stepBytes, StateCost.step)
        check("result of a step", limits.jsonBytes)
        check("child's result", limits.copiedResultBytes)
        check("value of a signal", limits.signalBytes)
        check("inbox", limits.inboxSignals, limits.inboxBytes)
        check("pending", limits.stepsAtOnce)
        check("callers", limits.callers)
        check("details of", limits.hookBytes)
        check("post", limits.postJobs, limits.postBytes)
        check("claim", Int(limits.claimCount))
        check("batch", limits.sessionClaims)
        check("worker's session", limits.sessionClaims, Int(session.lowerBound), Int(session.upperBound))
        check("filter", limits.filterTerms, limits.filterBytes)
        check("HTTP body", GatewayLimits().bodyBytes, GatewayLimits.waitingBodyBytes)
        check("group policies", limits.groupRules)
        check("shared limits", limits.sharedGroupLimits)
        check("names in a claim", limits.claimNames, limits.claimNamesBytes)
        check("paused names", limits.pausedNames)
        check("pinned jobs", limits.pinnedJobs, limits.pinnedBytes)
        check("empty groups", limits.idleBatches)
        check("boards", limits.boards, limits.boardsWithPolicy)
        check("groups", limits.groups)
        check("schedules", limits.schedules)
        check("timed keys", limits.timedKeys)
        check("idempotency keys", limits.idempotencyKeys, limits.idempotencyBytes)
        check("complete jobs in memory,", limits.completedJobs, limits.completedBytes)
        check("sum of", limits.ownCompletedJobs, limits.ownCompletedBytes)
        check("dependants", limits.dependantsPerBlock)
        check("deadlines", limits.timersPerBlock)
    }
}
