import BoardRules
import Consensus
import EventLog
import NodeEngine

/// Frees the space of dead records, by the oldest snapshot that the log continues: a start may have to go back to that one.
struct DetailsCollector {
    /// Beyond this many small files, they are merged.
    private static let maxSmallFiles = 16

    private let disk: any Disk
    private let snapshots: SnapshotStore
    private let limits: BoardLimits
    private let settings: DetailsSettings
    /// The oldest snapshot, and what it names until that is collected.
    private var oldest: (index: LogIndex, named: NamedDetails?) = (0, nil)
    /// The erasure that is running, and the files that it has yet to rewrite.
    private var erasure: (position: UInt64, files: [UInt32]?)?

    init(on disk: any Disk, cluster: UInt64, _ settings: EngineSettings) {
        self.disk = disk
        snapshots = SnapshotStore(on: disk, cluster: cluster, chunkBytes: SnapshotContents.usualChunkBytes)
        limits = settings.limits
        self.settings = settings.details
    }

    /// Does at most one file's worth of copying.
    mutating func tend(_ writer: DetailsWriter, _ orders: DetailsOrders, _ progress: inout DetailsProgress) throws(EventLogError)
    {
        guard !writer.catalog.files.isEmpty || writer.isBehind else {
            progress.erasedThrough = orders.erasesThrough
            return
        }
        if let position = orders.erasesThrough, position != erasure?.position {
            // A repair may have stored dead records since the last collection.
            erasure = (position, nil)
            oldest = (0, nil)
        }
        guard let position = orders.collectsThrough else { return }
        let isCollected = try collect(with: writer, through: position, from: orders.logBase)
        let damaged = Set(writer.catalog.with { Array($0.damaged.keys) })
        // While details are lacking, a damaged file may be the only hope for them.
        if isCollected, let position = orders.erasesThrough, writer.catalog.with(\.collectedThrough) >= position,
            damaged.isEmpty || !orders.isLacking
        {
            return try erase(with: writer, &progress)
        }
        let files = writer.catalog.files.filter { !orders.isLacking || !damaged.contains($0.number) }
        let next = nextToRewrite(of: files, damaged: damaged, orders)
        guard !next.isEmpty else { return }
        try writer.evacuate(next)
        progress.hasMore = true
    }

    /// Returns whether the oldest snapshot has been collected by.
    private mutating func collect(with writer: DetailsWriter, through position: UInt64, from base: LogIndex) throws(EventLogError)
        -> Bool
    {
        do throws(EventLogError) {
            guard let index = try snapshots.indexes().last(where: { $0 >= base }) else { return false }
            if index != oldest.index {
                let file = try snapshots.open(index)
                defer { file.close() }
                oldest = (index, try NamedDetails(in: file, limits: limits))
            }
        } catch {
            // It was just removed, or is damaged and will be repaired or replaced.
            return false
        }
        guard let named = oldest.named else { return true }
        guard named.position <= position else { return false }
        // Otherwise a loss of power could bring back an older snapshot.
        do { try disk.syncFolder() } catch { throw EventLogError(.disk, error.description) }
        writer.collect(by: named)
        oldest.named = nil
        return true
    }

    private mutating func erase(with writer: DetailsWriter, _ progress: inout DetailsProgress) throws(EventLogError) {
        let tainted = writer.catalog.with { state in
            state.catalog.files.filter { $0.hasSurplus || state.damaged[$0.number] != nil }.map(\.number)
        }
        // Files that get dead records later are left alone, or a busy node would never finish.
        let files = erasure?.files?.filter(tainted.contains) ?? tainted
        erasure?.files = files
        guard let first = files.first else {
            progress.erasedThrough = erasure?.position
            return
        }
        try writer.evacuate([first])
        progress.hasMore = true
    }

    private func nextToRewrite(of files: [DetailsCatalog.File], damaged: Set<UInt32>, _ orders: DetailsOrders) -> [UInt32] {
        let empty = files.filter { $0.recordBytes == 0 }
        guard empty.isEmpty else { return empty.map(\.number) }
        if let file = files.first(where: { damaged.contains($0.number) }) { return [file.number] }
        let (bytes, live) = files.reduce((0, 0) as (UInt64, UInt64)) { ($0.0 + $1.bytes, $0.1 + $1.recordBytes) }
        let emptiest = files.filter(\.hasSurplus).min { $0.recordBytes * $1.bytes < $1.recordBytes * $0.bytes }
        if let emptiest,
            bytes > live + live / 2 + settings.slackBytes || orders.isDiskShort && 4 * emptiest.recordBytes < 3 * emptiest.bytes
                || orders.isOnReserve && orders.isNeeded
        {
            return [emptiest.number]
        }
        let small = files.filter { $0.isClosed && $0.bytes < settings.fileBytes / Self.maxSmallFiles }
        return small.count > Self.maxSmallFiles ? small.prefix(Self.maxSmallFiles).map(\.number) : []
    }
}
