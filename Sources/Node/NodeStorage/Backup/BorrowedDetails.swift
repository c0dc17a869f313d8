import BoardState
import Consensus
import EventLog
import NodeEngine

/// The details that a backup needs and its node's files lack. The header tells the backup's size, and they need not fit into
/// memory, so they are fetched twice: to measure them, and to copy them.
struct BorrowedDetails {
    private static let batchBytes = DetailsSettings().batchBytes

    private let borrow: BackupDetails.Borrowing
    /// The size of the record of each that was found.
    private(set) var sizes: [UInt64: Int] = [:]
    /// The keys of those that were not found, and whose jobs have ended or were purged since the snapshot.
    private(set) var unneeded: Set<UInt64> = []
    /// Those that were found, and are yet to be fetched again; and those that were.
    private var rest: ArraySlice<DetailsReference> = []
    private var batch: ArraySlice<LargeDetails> = []

    init(_ references: [DetailsReference], borrow: @escaping BackupDetails.Borrowing) throws(EventLogError) {
        self.borrow = borrow
        var unasked = references.sorted { $0.key < $1.key }[...]
        var state: BoardMachine?
        while !unasked.isEmpty {
            let loan = try borrow(Self.takeBatch(from: &unasked))
            for details in loan.found { sizes[details.key] = DetailsRecord(details).bytes.count }
            rest += loan.found.map(\.reference)
            state = loan.state ?? state
        }
        guard let state else { return }
        unneeded = Set(references.map(\.key)).subtracting(sizes.keys).subtracting(state.detailsReferences.map(\.key))
    }

    /// To be called for each key of `sizes`, in ascending order. Nil if the details are gone by now.
    mutating func record(of key: UInt64) throws(EventLogError) -> DetailsRecord? {
        if batch.isEmpty { batch = try borrow(Self.takeBatch(from: &rest)).found[...] }
        return batch.popFirst().flatMap { $0.key == key ? DetailsRecord($0) : nil }
    }

    private static func takeBatch(from references: inout ArraySlice<DetailsReference>) -> [DetailsReference] {
        var batch = [DetailsReference]()
        var bytes = 0
        while bytes < batchBytes, let next = references.popFirst() {
            batch.append(next)
            bytes += Int(next.length)
        }
        return batch
    }
}
