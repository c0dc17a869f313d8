import BoardRules
import CommandSupport
import EventLog
import NodeStorage
import WireFormat

/// What `log verify` says about the archive's files.
struct ArchiveFilesCheck {
    private var parts: [(part: ArchivePart, found: ArchivePartInspection)] = []
    private var withoutFiles: [(part: ArchivePart, isRebuilt: Bool)] = []
    /// Why the files could not be checked.
    private var failure: String?

    init(disk: any Disk, log: LogReport) {
        do {
            let inspection = try ArchiveInspection(on: disk, log: log)
            parts = ArchivePart.allCases.reversed().compactMap { part in inspection.parts[part].map { (part, $0) } }
            withoutFiles = inspection.withoutFiles
        } catch {
            failure = error.description
        }
    }

    var isWhole: Bool {
        failure == nil && parts.allSatisfy { $0.found.damage.isEmpty && $0.found.holes.isEmpty && $0.found.missing.isEmpty }
    }

    /// False if a part has no files, and the folder doesn't show why.
    var isCertain: Bool { withoutFiles.allSatisfy(\.isRebuilt) }

    var lines: [String] {
        var lines = failure.map { ["the archive can't be checked: \($0)"] } ?? []
        for (part, found) in parts {
            let files = "\(Figures.grouped(found.files)) file\(found.files == 1 ? "" : "s") (\(Figures.bytes(found.bytes)))"
            lines.append("\(part.contents): \(found.files == 0 ? "no files" : "\(files) with \(found.readable.asPositions)")")
            for damage in found.damage {
                let what = damage.positions.isEmpty ? "the file" : "the \(part.contents) of \(damage.positions.asPositions)"
                lines.append("damaged: \(damage.file): \(what) can't be read")
            }
            if !found.holes.isEmpty { lines.append("hole: no file has the \(part.contents) of \(found.holes.asPositions)") }
            if !found.missing.isEmpty {
                lines.append("missing: no file has the \(part.contents) of \(found.missing.asPositions)")
            }
        }
        for (part, isRebuilt) in withoutFiles {
            let remark =
                isRebuilt ? "a start rebuilds any that the node keeps" : "can't tell whether they expired or were deleted"
            lines.append("\(part.contents): no files; \(remark)")
        }
        return lines
    }

    func write(to json: inout JSONWriter) {
        json.beginObject()
        json.field("whole", isWhole)
        json.field("error", failure)
        for (part, found) in parts {
            json.key(part.name)
            json.beginObject()
            let damaged = found.damage.reduce(RangeSet<UInt64>()) { $0.union($1.positions) }
            let sets = [("held", found.readable), ("damaged", damaged), ("holes", found.holes), ("missing", found.missing)]
            for (key, positions) in sets {
                json.key(key)
                json.write(PositionRange.all(in: positions))
            }
            json.key("damaged_files")
            json.write(found.damage.map(\.file))
            json.endObject()
        }
        json.endObject()
    }
}
