import Jobboard
import CommandSupport
import Primitives
import WireFormat

/// How far the upgrade of a cluster has come, according to its nodes.
struct UpgradeProgress {
    let reports: [ClusterStatus.Report]

    init(reports: [ClusterStatus.Report]) {
        self.reports = ClusterStatus.ofMembers(reports)
    }

    private var formats: [FormatStatus] { reports.compactMap(\.status?.formats) }

    /// The cluster's format.
    var format: UInt16 { formats.map(\.cluster).max() ?? 1 }
    /// The format that finalizing leads to. This version doesn't serve a cluster that is too old, so that takes a step between.
    var target: UInt16 {
        let oldest = DataFormat.oldestServed.rawValue
        let newest = formats.map(\.newest).reduce(DataFormat.newest.rawValue, max)
        return format < oldest && formats.contains { $0.newest < newest } ? oldest : newest
    }
    /// The newest format that the cluster or any folder has.
    private var reached: UInt16 { max(format, formats.map(\.folder).max() ?? 1) }
    /// The oldest release that may open every folder, or else the last one that is ruled out.
    private var earlierRelease: String { "0.\(min(reached, Self.lastEarlierFormat)).0" }
    /// Release 0.N.0 has brought format N.
    private static let lastEarlierFormat = DataFormat.newest.rawValue - 1
    /// Whether an earlier release can open every folder; nil if that depends on a node that did not answer.
    var canGoBack: Bool? {
        guard reached <= Self.lastEarlierFormat else { return false }
        return formats.count == reports.count ? true : nil
    }

    /// Why the cluster can't be finalized now; nil if it can. The leader checks the nodes that only it reaches.
    var obstacle: CommandFailure? {
        let absent = reports.filter { $0.status == nil && !$0.isHidden || $0.status?.role == .repairing }
        let old = reports.filter { $0.status.map { $0.formats.newest < target } ?? false }
        if !old.isEmpty {
            return CommandFailure(
                .failed, code: "unsupported", "upgrade \(Self.names(old)) first: format \(target) needs a newer version")
        }
        guard absent.isEmpty else {
            return CommandFailure(
                .unavailable, code: "unavailable", "all nodes must be serving; waiting for \(Self.names(absent))")
        }
        return nil
    }

    private static func names(_ reports: [ClusterStatus.Report]) -> String { reports.map(\.name).joined(separator: ", ") }

    /// Versions before 0.2.0 don't report theirs.
    private static func version(_ formats: FormatStatus) -> String { formats.version.isEmpty ? "0.1.0" : formats.version }

    private static func offers(_ formats: FormatStatus) -> String {
        formats.cluster < formats.newest ? "formats \(formats.cluster) to \(formats.newest)" : "format \(formats.newest)"
    }

    var lines: [String] {
        var table = TextTable([.init("NODE", .right), .init("ADDRESS"), .init("VERSION"), .init("OFFERS"), .init("FOLDER")])
        for report in reports {
            let cells = (report.status?.formats).map { [Self.version($0), Self.offers($0), "format \($0.folder)"] }
            table.add(
                [report.node.map { "\($0)" } ?? "-", report.address] + (cells ?? [report.troubleText ?? "-", "-", "-"]))
        }
        let next = format >= target ? "nothing to finalize" : obstacle?.message ?? "ready for 'jobboard upgrade finalize'"
        let wayBack = canGoBack.map { $0 ? "is possible" : "is not possible" } ?? "depends on the nodes that did not answer"
        return table.text.split(separator: "\n").map(String.init) + [
            "the cluster has format \(format); going back to \(earlierRelease) \(wayBack)", next,
        ]
    }

    func write(to json: inout JSONWriter) {
        json.field("format", UInt64(format))
        if let canGoBack { json.field("can_go_back", canGoBack) } else { json.field("can_go_back", nil as String?) }
        let release: String? = canGoBack == true ? earlierRelease : nil
        json.field("can_go_back_to", release)
        json.field("can_finalize", format < target && obstacle == nil)
        json.key("nodes")
        json.beginArray()
        for report in reports {
            let formats = report.status?.formats
            json.beginObject()
            json.field("node", report.node)
            json.field("address", report.address)
            json.field("version", formats.map(Self.version))
            json.field("newest_format", formats.map { UInt64($0.newest) })
            json.field("folder_format", formats.map { UInt64($0.folder) })
            json.endObject()
        }
        json.endArray()
    }
}
