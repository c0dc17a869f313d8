import CommandSupport
import Foundation
import Simulation
import WireFormat

/// Formats the results of `simulate` as text or JSON.
enum SimulateReport {
    static func lines(_ failure: SimulationFailure) -> [String] {
        var lines = ["seed \(failure.seed) with \(failure.nodes) nodes: \(failure.violation)"]
        lines.append("  after \(failure.milliseconds) simulated ms and \(failure.steps) steps")
        let faults = failure.neededFaults.isEmpty ? "no faults at all" : failure.neededFaults.joined(separator: ", ")
        lines.append("  with \(faults)")
        if !failure.schedule.isEmpty {
            lines.append("  faults needed:")
            lines += failure.schedule.map { "    " + $0 }
        }
        lines.append("  the last events:")
        return lines + failure.lastEvents.map { "    " + $0 }
    }

    private static func hoursPerMinute(_ sweep: SimulationSweep, _ seconds: Double) -> Double {
        Double(sweep.simulatedMilliseconds) / 3_600_000 / max(seconds, 0.001) * 60
    }

    private static func hash(_ sweep: SimulationSweep) -> String {
        let digits = String(sweep.hash, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }

    static func table(_ sweep: SimulationSweep, _ seconds: Double) -> String {
        var figures = TextTable([.init("RUN"), .init("", .right)])
        figures.add(["nodes", "\(sweep.nodes)"])
        figures.add(["seeds", Figures.grouped(sweep.runs)])
        figures.add(["violations", Figures.grouped(sweep.failures.count)])
        figures.add(["steps", Figures.grouped(sweep.steps)])
        figures.add(["simulated hours", Figures.fixed(Double(sweep.simulatedMilliseconds) / 3_600_000, 1)])
        figures.add(["simulated hours per minute", Figures.fixed(hoursPerMinute(sweep, seconds), 1)])
        figures.add(["requests acknowledged", Figures.grouped(sweep.acknowledged)])
        figures.add(["operations checked", Figures.grouped(sweep.checkedOperations)])
        figures.add(["slowest leader, ms", Figures.grouped(sweep.slowestLeader)])
        figures.add(["slowest recovery, ms", Figures.grouped(sweep.slowestHealing)])
        figures.add(["hash", hash(sweep)])
        let injected = coverage(sweep, "INJECTED") { $0.isInjected }
        let seen = coverage(sweep, "SEEN") { !$0.isInjected }
        return figures.text + "\n" + injected + "\n" + seen + "\n" + features(sweep.features) + neverMet(sweep)
    }

    private static func neverMet(_ sweep: SimulationSweep) -> String {
        let names = (sweep.neverMet.map(\.rawValue) + sweep.features.neverReached.map(\.description)).map(words)
        return names.isEmpty ? "" : "\nNEVER REACHED: " + names.joined(separator: ", ") + "\n"
    }

    private static func words(_ key: String) -> String { key.replacingOccurrences(of: "_", with: " ") }

    /// A row for each feature: its own share, and its share together with each earlier feature, by that one's number.
    private static func features(_ coverage: FeatureCoverage) -> String {
        let all = Feature.allCases
        let numbers = (1..<all.count).map { TextTable.Column("+\($0)", .right) }
        var table = TextTable([.init("", .right), .init("FEATURE"), .init("% OF RUNS", .right)] + numbers)
        for (row, feature) in all.enumerated() {
            func percent(with other: Feature) -> String {
                feature.canCombine(with: other) ? Figures.fixed(100 * coverage.share(feature, other), 1) : "-"
            }
            let pairs = all[..<row].map(percent) + Array(repeating: "", count: numbers.count - row)
            table.add(["\(row + 1)", words(feature.rawValue), percent(with: feature)] + pairs)
        }
        return table.text
    }

    private static func coverage(_ sweep: SimulationSweep, _ title: String, _ belongs: (CoveragePoint) -> Bool) -> String {
        var table = TextTable([.init(title), .init("TIMES", .right), .init("IN RUNS", .right)])
        for point in CoveragePoint.allCases where belongs(point) {
            guard point.canBeMet(nodes: sweep.nodes) || sweep.coverage[point] > 0 else { continue }
            table.add([words(point.rawValue), Figures.grouped(sweep.coverage[point]), Figures.grouped(sweep.runsWith[point])])
        }
        return table.text
    }

    static func json(_ sweep: SimulationSweep, first: UInt64, _ seconds: Double) -> String {
        var writer = JSONWriter()
        writer.beginObject()
        writer.field("nodes", UInt64(sweep.nodes))
        writer.field("first_seed", first)
        writer.field("seeds", sweep.runs)
        writer.field("steps", sweep.steps)
        writer.field("simulated_ms", sweep.simulatedMilliseconds)
        writer.field("wall_ms", UInt64(seconds * 1000))
        writer.field("acknowledged", UInt64(sweep.acknowledged))
        writer.field("checked_operations", UInt64(sweep.checkedOperations))
        writer.field("slowest_leader_ms", sweep.slowestLeader)
        writer.field("slowest_healing_ms", sweep.slowestHealing)
        writer.field("hash", hash(sweep))
        for (key, counts) in [("times", sweep.coverage), ("in_runs", sweep.runsWith)] {
            writer.key(key)
            writer.beginObject()
            for point in CoveragePoint.allCases { writer.field(point.rawValue, counts[point]) }
            writer.endObject()
        }
        write(sweep.features, &writer)
        writer.key("never_met")
        writer.beginArray()
        for point in sweep.neverMet { writer.string(point.rawValue) }
        writer.endArray()
        writer.key("violations")
        writer.beginArray()
        for failure in sweep.failures { write(failure, &writer) }
        writer.endArray()
        writer.endObject()
        writer.endLine()
        return writer.text
    }

    private static func write(_ coverage: FeatureCoverage, _ writer: inout JSONWriter) {
        let features = Feature.allCases.map { ($0.rawValue, coverage.share($0)) }
        let pairs = FeatureCoverage.Pair.possible.map { ($0.description, coverage.share($0.first, $0.second)) }
        for (key, shares) in [("feature_shares", features), ("pair_shares", pairs)] {
            writer.key(key)
            writer.beginObject()
            for (name, share) in shares {
                writer.key(name)
                writer.raw(Array("\(share)".utf8))
            }
            writer.endObject()
        }
    }

    private static func write(_ failure: SimulationFailure, _ writer: inout JSONWriter) {
        writer.beginObject()
        writer.field("seed", failure.seed)
        writer.field("violation", failure.violation)
        writer.field("simulated_ms", failure.milliseconds)
        writer.field("steps", failure.steps)
        writer.key("needed_faults")
        writer.beginArray()
        for fault in failure.neededFaults { writer.string(fault) }
        writer.endArray()
        writer.key("schedule")
        writer.beginArray()
        for fault in failure.schedule { writer.string(fault) }
        writer.endArray()
        writer.key("last_events")
        writer.beginArray()
        for event in failure.lastEvents { writer.string(event) }
        writer.endArray()
        writer.endObject()
    }
}
