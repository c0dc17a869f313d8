import Consensus

/// The content of a data folder, read without changing it.
struct LogReading {
    var identity: LogIdentity
    /// The number that identifies the cluster in blocks.
    var cluster: UInt64
    var superblock: SuperblockFile
    /// The segments of the log, and those that were released but not yet renamed or removed.
    var segments: [SegmentFile]
    var released: [SegmentFile]
    var patches: [PatchFile]
    var scan: LogScan
    /// The number of blocks in the patch files, including those that the log has elsewhere too.
    var patchedBlocks: Int
    /// From the superblock, or else from the name of a file.
    var generation: UInt64
    /// From the superblock, or else from the name of a file; nil in format 1, where the cluster file names the founders.
    var founders: [UInt64]?
    private let disk: any Disk

    /// `identity`: the expected owner of the folder; nil to accept any.
    ///
    /// Throws `wrongIdentity`, and `damaged` if neither the superblock nor the segments tell enough.
    static func read(
        on disk: any Disk, identity: LogIdentity?, keeping kept: VerifiedBlocks? = nil
    ) throws(EventLogError) -> LogReading {
        do {
            // Read the superblock first: every segment that it names then exists, even if a running node adds more.
            var folder = try LogFolder(on: disk)
            let superblock = folder.hasSuperblock ? try SuperblockFile(on: disk) : SuperblockFile([])
            if let refusal = superblock.refusal { throw refusal }
            folder = try LogFolder(on: disk)
            let segments = try folder.openSegments(on: disk)
            let owner = try Owner(superblock, segments, on: disk, expected: identity, isFileThere: folder.hasSuperblock)
            let first = superblock.newest?.notes?.firstSegment ?? 0
            let current = segments.filter { $0.number >= first }
            let catalog = LogScanner.scan(
                current, on: disk, cluster: owner.cluster, node: owner.identity.node, superblock: superblock.newest, keeping: kept
            )
            if let (what, offset) = catalog.newer { throw EventLogError.newer(what, in: current[offset].name) }
            let (patches, blocks) = try PatchFile.open(folder.patches, on: disk, cluster: owner.cluster)
            let scan = try LogAssembly.assemble(catalog, patches: blocks, segments: current, superblock: superblock, on: disk)
            if superblock.newest == nil { try owner.check(scan, catalog, current) }
            try LogBounds.check(scan, superblock.newest, segments)
            return LogReading(
                identity: owner.identity, cluster: owner.cluster, superblock: superblock, segments: current,
                released: segments.filter { $0.number < first }, patches: patches, scan: scan, patchedBlocks: blocks.count,
                generation: superblock.newest?.membership?.generation ?? folder.generation,
                founders: superblock.newest.map(\.founders) ?? folder.founders.first, disk: disk)
        } catch let error as DiskError {
            throw EventLogError(error)
        } catch let error as EventLogError {
            throw error
        } catch {
            fatalError("\(error)")
        }
    }

    /// Throws `wrongMembership` if the folder has format 1 and belongs to a cluster of other nodes.
    func check(_ membership: Membership?, begins: Bool) throws(EventLogError) {
        guard let membership, let found = superblock.newest, let noted = found.membership,
            !found.admits(membership, begins: begins)
        else { return }
        throw EventLogError(
            .wrongMembership,
            "it belongs to a cluster of \(noted.words), but this node's cluster file lists \(membership.words)")
    }

    func close() {
        for segment in segments + released { disk.close(segment.file) }
        for patch in patches { disk.close(patch.file) }
    }
}

/// The owner of the folder, from the superblock or, without one, from the segments if all of them agree.
private struct Owner {
    let identity: LogIdentity
    let cluster: UInt64
    /// Describes what is wrong with the superblock.
    private let fault: String

    init(
        _ superblock: SuperblockFile, _ segments: [SegmentFile], on disk: any Disk, expected: LogIdentity?, isFileThere: Bool
    ) throws(EventLogError) {
        fault =
            isFileThere
            ? "both copies in \(FileNames.superblock) are damaged"
            : "\(FileNames.superblock) is missing from a data folder that contains a log"
        if let found = superblock.newest {
            identity = found.identity
            cluster = BlockCodec.clusterTag(found.identity.cluster)
        } else {
            var newer: (what: String, name: String)?
            let starts = segments.compactMap { segment -> SegmentStart? in
                let reader = SegmentReader(segment, on: disk)
                if let what = reader.newerFrame(at: 0) { newer = (what, segment.name) }
                guard let prefix = reader.frame(at: 0), prefix.kind == .segmentStart else { return nil }
                return reader.payload(of: prefix, at: 0) { SegmentStart($0) } ?? nil
            }
            if let newer { throw EventLogError.newer(newer.what, in: newer.name) }
            guard isFileThere || !segments.isEmpty else {
                throw EventLogError(.damaged, "no superblock or segment found: this is not a data folder, or its log was deleted")
            }
            guard starts.count == segments.count, let first = starts.first,
                starts.allSatisfy({ $0.cluster == first.cluster && $0.node == first.node })
            else { throw EventLogError(.damaged, "\(fault), and the segments don't identify the folder's node") }
            cluster = first.cluster
            let tag = expected.map { BlockCodec.clusterTag($0.cluster) }
            // The segments contain only the digest of the cluster's name.
            let name = tag == cluster ? expected?.cluster : nil
            identity = LogIdentity(cluster: name ?? "(unknown)", node: first.node)
        }
        // Compare the digests as well: a cluster may really be called "(unknown)".
        let isOthers = expected.map { BlockCodec.clusterTag($0.cluster) != cluster || $0 != identity } ?? false
        guard let expected, isOthers else { return }
        throw EventLogError(.wrongIdentity, "the data folder belongs to \(identity), not to \(expected)")
    }

    /// Without a superblock it is unknown whether frames are missing at the end, so the log is accepted only if it shows no
    /// damage at all.
    func check(_ scan: LogScan, _ catalog: FrameCatalog, _ segments: [SegmentFile]) throws(EventLogError) {
        let areInRow = zip(segments, segments.dropFirst()).allSatisfy { $0.number + 1 == $1.number }
        guard areInRow, catalog.starts.count == segments.count, scan.corruptLocations.isEmpty, scan.torn == nil,
            scan.damage == nil
        else {
            throw EventLogError(.damaged, "\(fault), and the segments are not intact: acknowledged data may be missing")
        }
    }
}
