package import Consensus

/// The bytes around the records in a details file of one cluster. See `Docs/Formats/Details.md`.
///
///     header │ anchor │ record │ anchor │ record │ … │ index
///
/// An *anchor* binds a record's header to its offset and its cluster. So a search behind damage can test an offset without
/// trusting a length, and is not misled by details that contain a record.
struct DetailsLayout {
    static let headerBytes = 24
    /// An anchor and the header of its record.
    static let leadBytes = anchorBytes + DetailsRecord.headerBytes
    /// The sizes that a record can have with its anchor.
    static let copyBytes = leadBytes + 1...leadBytes + DetailsRecord.maximumLength
    /// The end of the index: the number of its entries, and its checksum.
    static let trailerBytes = 12
    /// No file is larger.
    static let maximumBytes = 1 << 30
    private static let anchorBytes = 8
    private static let entryBytes = 12
    private static let magic: UInt32 = 0x7465_646a
    private static let format: UInt32 = 1

    let cluster: UInt64

    // MARK: Header

    var header: [UInt8] {
        var header = [UInt8](repeating: 0, count: Self.headerBytes)
        header.withUnsafeMutableBytes { bytes in
            bytes.put(Self.magic, at: 0)
            bytes.put(Self.format, at: 4)
            bytes.put(cluster, at: 8)
            bytes.put(XXH64.checksum(bytes.part(0..<16)), at: 16)
        }
        return header
    }

    /// Throws `newer` or `wrongIdentity` if the header is intact, but not this one.
    func refuseForeign(header: [UInt8], of name: String) throws(EventLogError) {
        let fields = header.withUnsafeBytes { bytes -> (format: UInt32, cluster: UInt64)? in
            guard bytes.count == Self.headerBytes, bytes.integer(at: 0) == Self.magic,
                bytes.integer(at: 16) == XXH64.checksum(bytes.part(0..<16))
            else { return nil }
            return (bytes.integer(at: 4), bytes.integer(at: 8))
        }
        guard let fields else { return }
        guard fields.format <= Self.format else { throw .newer("details in format \(fields.format)", in: name) }
        guard fields.cluster == cluster else { throw EventLogError(.wrongIdentity, "\(name) belongs to another cluster") }
    }

    // MARK: Records

    static func size(of record: DetailsRecord) -> Int { anchorBytes + record.bytes.count }

    /// Adds a record that will be at this offset of its file.
    func append(_ record: DetailsRecord, at offset: Int, to bytes: inout [UInt8]) {
        let anchor = record.bytes.withUnsafeBytes { self.anchor(of: $0, at: offset) }
        withUnsafeBytes(of: anchor.littleEndian) { bytes.append(contentsOf: $0) }
        bytes += record.bytes
    }

    /// The size of the record that was written at this offset, from its first `leadBytes`; nil if those are damaged, or no record
    /// begins there.
    func size(startingWith bytes: UnsafeRawBufferPointer, at offset: Int) -> Int? {
        guard bytes.count >= Self.leadBytes else { return nil }
        let record = bytes.part(Self.anchorBytes..<bytes.count)
        guard let size = DetailsRecord.size(startingWith: record), bytes.integer(at: 0) == anchor(of: record, at: offset) else {
            return nil
        }
        return Self.anchorBytes + size
    }

    /// Nil unless the bytes are exactly what `append` has added for this offset.
    func record(in bytes: UnsafeRawBufferPointer, at offset: Int) -> DetailsRecord? {
        anchored(bytes, at: offset).flatMap { DetailsRecord(checking: $0) }
    }

    /// The record's own bytes, which are yet to be checked; nil if its anchor or its size is wrong.
    func anchored(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> UnsafeRawBufferPointer? {
        size(startingWith: bytes, at: offset) == bytes.count ? bytes.part(Self.anchorBytes..<bytes.count) : nil
    }

    private func anchor(of record: UnsafeRawBufferPointer, at offset: Int) -> UInt64 {
        XXH64.checksum(record.part(0..<DetailsRecord.headerBytes), seed: cluster &+ UInt64(offset))
    }

    // MARK: Index

    static func indexBytes(entries: Int) -> Int { entries * entryBytes + trailerBytes }

    /// The size of the index that ends with this trailer; nil if a file of this size can't have as many records.
    static func indexBytes(endingWith trailer: [UInt8], fileBytes: Int) -> Int? {
        guard trailer.count == trailerBytes else { return nil }
        let count = trailer.withUnsafeBytes { Int($0.integer(at: 0, as: UInt32.self)) }
        let size = indexBytes(entries: count)
        return headerBytes + count * copyBytes.lowerBound + size <= fileBytes ? size : nil
    }

    /// Precondition: the copies follow the header, and each other, without gaps.
    func index(of copies: [DetailsCopy]) -> [UInt8] {
        var index = [UInt8](repeating: 0, count: Self.indexBytes(entries: copies.count))
        index.withUnsafeMutableBytes { bytes in
            for (slot, copy) in copies.enumerated() {
                bytes.put(copy.key, at: slot * Self.entryBytes)
                bytes.put(copy.size, at: slot * Self.entryBytes + 8)
            }
            bytes.put(UInt32(copies.count), at: bytes.count - Self.trailerBytes)
            bytes.put(XXH64.checksum(bytes.part(0..<bytes.count - 8), seed: cluster), at: bytes.count - 8)
        }
        return index
    }

    /// Nil if the index, which begins at `start` in its file, is damaged. Precondition: `indexBytes` gave its size.
    func copies(in index: UnsafeRawBufferPointer, at start: Int, file: UInt32) -> [DetailsCopy]? {
        let checked = index.part(0..<index.count - 8)
        guard index.integer(at: checked.count) == XXH64.checksum(checked, seed: cluster) else { return nil }
        var copies = [DetailsCopy]()
        var offset = Self.headerBytes
        for entry in stride(from: 0, to: index.count - Self.trailerBytes, by: Self.entryBytes) {
            let size: UInt32 = index.integer(at: entry + 8)
            guard Self.copyBytes.contains(Int(size)), offset + Int(size) <= start else { return nil }
            copies.append(DetailsCopy(key: index.integer(at: entry), file: file, offset: UInt32(offset), size: size))
            offset += Int(size)
        }
        return copies
    }
}

extension DetailsCopy {
    /// The size of its `DetailsRecord`.
    package var recordBytes: Int { Int(size) - (DetailsLayout.leadBytes - DetailsRecord.headerBytes) }
}
