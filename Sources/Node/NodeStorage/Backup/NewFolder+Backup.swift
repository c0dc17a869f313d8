import BoardState
import Consensus
package import EventLog
package import NodeEngine

extension NewFolder {
    /// The folder of a cluster that is restored from a backup, in the newest format. Nil if the generation is not above the
    /// backup's own generation, positions and fences.
    package init?(
        restoring backup: consuming BackupReplay.Contents, settings: EngineSettings, voters: [UInt64], generation: Generation
    ) {
        guard generation.number > max(backup.header.generation, backup.state.machine.highestCounter) else { return nil }
        let term = backup.header.last.term + 1
        let index = backup.restoredIndex
        var state = backup.state
        let archive = backup.archive
        let hasDetails = backup.hasDetails
        state.beginGeneration(generation.number, at: index, archivedFrom: archive.mapValues(\.first))
        self.init(
            state, term: term, origin: Digest(high: generation.number, low: 0),
            membership: Membership(voters: voters, generation: generation.number), settings: settings)
        hasArchive = !archive.isEmpty
        self.hasDetails = hasDetails
    }
}

extension BackupReplay.Contents {
    /// The index of the last entry in a folder that was restored from this backup and has not served yet.
    package var restoredIndex: UInt64 { state.index + 1 }

    /// The `Generation.mark` for restoring this backup, as far as it was replayed, into this cluster. `logTime`: to which the
    /// restore sets log time back.
    package func mark(cluster: String, voters: [UInt64], logTime: Int64? = nil) -> UInt64 {
        let restore =
            "\(state.index) \(state.machine.lastPosition) \(voters.sorted()) \(cluster)" + (archive.isEmpty ? "" : " archive")
        return Generation.mark(of: digest + Array((restore + (logTime.map { "\n\($0)" } ?? "")).utf8))
    }
}
