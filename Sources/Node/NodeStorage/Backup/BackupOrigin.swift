import BoardRules
import Consensus
package import EventLog
import NodeEngine

/// Finds the mark that tells a backup's cluster from others of its name. See `Docs/Design/Histories.md`.
package struct BackupOrigin: Sendable {
    /// Nil until the parts so far tell; 0 if the cluster has none.
    package private(set) var mark: UInt64?
    private var hasSeenState = false

    package init() {}

    /// Takes the backup's parts in order.
    package mutating func take(_ part: BackupReader.Part) {
        guard mark == nil else { return }
        switch part {
        case .state(let bytes):
            guard !exchange(&hasSeenState, with: true) else { return }
            var decoder = SnapshotDecoder(limits: BoardLimits(), rememberedEvents: 1)
            // It is in the first record, so a fault in a later one does not matter.
            try? decoder.take(bytes)
            take(decoder.configuration)
        case .entry(let entry): take(entry.configuration)
        case .details, .archived: break
        }
    }

    private mutating func take(_ configuration: Configuration?) {
        if let configuration, configuration.format >= .three { mark = configuration.mark }
    }
}
