package import Consensus

/// What a closed details file holds. Reading it changes nothing.
package struct DetailsFile: Sendable, Equatable {
    package enum Depth: Sendable {
        /// Trusts an intact index, and reads the records only if there is none.
        case index
        /// Checks every record.
        case records
    }

    package let number: UInt32
    package let bytes: UInt64
    /// In the order of their offsets.
    package private(set) var copies: [DetailsCopy] = []
    /// The records that the index lists, but that were found damaged. If the index is damaged too, they are unknown.
    package private(set) var damaged: [DetailsCopy] = []
    package private(set) var isHeaderOrIndexDamaged = false
    /// Why a part of the file could not be read. That part counts as damaged, but may be readable later.
    package private(set) var readError: String?

    /// The closed files of a folder, in ascending order.
    package static func numbers(on disk: any Disk) throws(EventLogError) -> [UInt32] {
        do { return try disk.list().compactMap(FileNames.detailsNumber).sorted() } catch { throw EventLogError(error) }
    }

    /// Damage is no error. Throws `newer`, `wrongIdentity`, and `missing`, `transient` or `disk` if the file can't be opened.
    package init(_ number: UInt32, on disk: any Disk, cluster: UInt64, reading depth: Depth) throws(EventLogError) {
        let name = FileNames.details(number)
        let layout = DetailsLayout(cluster: cluster)
        let file: FileID
        do { file = try disk.open(name, create: false) } catch { throw EventLogError(reading: error) }
        defer { disk.close(file) }
        self.number = number
        do { bytes = try disk.size(file) } catch { throw EventLogError(reading: error) }
        // A check must see the disk, and not its cache.
        if depth == .records { disk.dropCache(of: file) }
        var scanner = DetailsScanner(file, number: number, size: bytes, on: disk, layout: layout)
        let header = scanner.header()
        try layout.refuseForeign(header: header, of: name)
        // The index and the anchors name the cluster too, so they can be trusted without the header.
        let listed = scanner.index()
        isHeaderOrIndexDamaged = header != layout.header || listed == nil
        if let listed, depth == .records {
            for copy in listed {
                let isIntact = scanner.key(ofRecordAt: Int(copy.offset)..<Int(copy.end)) == copy.key
                if isIntact { copies.append(copy) } else { damaged.append(copy) }
            }
        } else {
            copies = listed ?? scanner.scan()
        }
        readError = scanner.readError
    }

    package var isDamaged: Bool { isHeaderOrIndexDamaged || !damaged.isEmpty }

    /// For operators; nil if it is intact.
    package var damage: String? {
        guard isDamaged else { return nil }
        let part =
            damaged.isEmpty ? "its header or index is" : damaged.count == 1 ? "1 record is" : "\(damaged.count) records are"
        return "\(FileNames.details(number)): \(part) damaged" + (readError.map { " (\($0))" } ?? "")
    }
}

extension EventLogError {
    /// For a file that may have been removed.
    init(reading error: DiskError) {
        self = error.reason == .notFound ? EventLogError(.missing, error.description) : EventLogError(error)
    }
}
