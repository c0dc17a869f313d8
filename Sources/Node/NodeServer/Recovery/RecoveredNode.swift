import Consensus
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// A node that was recovered from its data folder and has not begun to run.
///
/// It gives its engine away. If anything kept a copy, the first change of each page of the boards would copy that page, and the
/// memory of a million jobs would be taken twice for as long as the node runs.
final class RecoveredNode {
    let log: EventLog
    let lastIndex: LogIndex
    let repairs: RepairStatus
    let settings: EngineSettings
    let archive: ArchiveService?
    let details: DetailsService
    private var engine: Engine?

    init(_ recovery: NodeRecovery, _ repairs: RepairStatus) {
        log = recovery.log
        lastIndex = recovery.engine.replica.log.lastIndex
        self.repairs = repairs
        settings = recovery.engine.settings
        archive = recovery.archive
        details = recovery.details
        engine = recovery.engine
    }

    /// To be called once.
    func takeEngine() -> Engine {
        guard let taken = engine.take() else { fatalError("the engine runs already") }
        return taken
    }
}
