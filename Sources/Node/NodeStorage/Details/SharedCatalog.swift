import Consensus
import EventLog
import NodeEngine
import Synchronization

/// The catalog of a folder's details files, for the thread that writes them and those that read them. The engine's loop never
/// waits for it.
package final class SharedCatalog: Sendable {
    struct State: Sendable {
        var catalog = DetailsCatalog()
        /// The damaged files, each with the copies that were forgotten for that.
        var damaged: [UInt32: [DetailsCopy]] = [:]
        /// The files in which a reader has met damage, until all their records are checked.
        var unchecked: Set<UInt32> = []
        /// The first damage that the engine has yet to learn of.
        var fault: String?
        /// Changes when readers must close their files.
        var removals: UInt64 = 0
        /// The details of jobs that had ended by this position may be gone.
        var collectedThrough: UInt64 = 0

        mutating func add(_ file: DetailsFile) {
            catalog.add(file.copies)
            catalog.close(file: file.number, bytes: file.bytes)
            if let damage = file.damage { note(damage, in: file.number, file.damaged) }
        }

        /// Forgets copies that can't be read.
        mutating func note(_ damage: String, in file: UInt32, _ copies: [DetailsCopy]) {
            for copy in copies { catalog.forget(copy) }
            damaged[file, default: []] += copies
            fault = fault ?? damage
        }
    }

    private let state = Mutex(State())

    init() {}

    /// Of a folder whose node may be stopped. It checks every record, and changes nothing. `found`: told of each damaged file.
    convenience init(checking disk: any Disk, cluster: UInt64, found: (String) -> Void = { _ in }) throws(EventLogError) {
        self.init()
        var last: UInt32 = 0
        // The folder is listed again each time, since a running node may move records into a new file.
        while let number = try DetailsFile.numbers(on: disk).first(where: { $0 > last }) {
            last = number
            do throws(EventLogError) {
                let file = try DetailsFile(number, on: disk, cluster: cluster, reading: .records)
                with { $0.add(file) }
                if let damage = file.damage { found(damage) }
            } catch {
                // A running node may have removed it.
                guard error.code == .missing else { throw error }
            }
        }
    }

    func with<Value: Sendable>(_ body: (inout State) -> Value) -> Value { state.withLock { body(&$0) } }

    /// The one that was added last comes first.
    func copies(of key: UInt64) -> [DetailsCopy] { with { $0.catalog.copies(of: key) } }

    /// In ascending order.
    var files: [DetailsCatalog.File] { with(\.catalog.files) }
}
