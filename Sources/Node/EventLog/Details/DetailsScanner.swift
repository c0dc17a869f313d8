import Consensus

/// Reads one details file, and goes on past what is damaged or unreadable. Accepts any bytes.
struct DetailsScanner {
    /// A scan reads this much at a time.
    private static let windowBytes = 1 << 20

    private let disk: any Disk
    private let file: FileID
    private let number: UInt32
    private let layout: DetailsLayout
    private let size: Int
    private var window: (start: Int, bytes: [UInt8]) = (0, [])
    /// Why the first unreadable page could not be read.
    private(set) var readError: String?

    init(_ file: FileID, number: UInt32, size: UInt64, on disk: any Disk, layout: DetailsLayout) {
        self.disk = disk
        self.file = file
        self.number = number
        self.layout = layout
        self.size = min(Int(clamping: size), DetailsLayout.maximumBytes)
    }

    mutating func header() -> [UInt8] { read(0..<min(size, DetailsLayout.headerBytes)) }

    /// What the index lists; nil if it is damaged.
    mutating func index() -> [DetailsCopy]? {
        let trailer = read(max(0, size - DetailsLayout.trailerBytes)..<size)
        guard let count = DetailsLayout.indexBytes(endingWith: trailer, fileBytes: size) else { return nil }
        let index = read(size - count..<size)
        return index.withUnsafeBytes { layout.copies(in: $0, at: size - count, file: number) }
    }

    /// Finds the intact records without the index, in the order of their offsets.
    mutating func scan() -> [DetailsCopy] {
        var copies = [DetailsCopy]()
        var offset = DetailsLayout.headerBytes
        while offset + DetailsLayout.leadBytes < size {
            let lead = cover(offset..<offset + DetailsLayout.leadBytes)
            guard let count = window.bytes.withUnsafeBytes({ layout.size(startingWith: $0.part(lead), at: offset) }),
                offset + count <= size
            else {
                offset += 1
                continue
            }
            if let key = key(ofRecordAt: offset..<offset + count) {
                copies.append(DetailsCopy(key: key, file: number, offset: UInt32(offset), size: UInt32(count)))
            }
            offset += count
        }
        return copies
    }

    /// The key of the record that takes these bytes of the file; nil unless a read would get its details.
    mutating func key(ofRecordAt range: Range<Int>) -> UInt64? {
        let part = cover(range)
        let record = window.bytes.withUnsafeBytes { layout.record(in: $0.part(part), at: range.lowerBound) }
        return record?.details() == nil ? nil : record?.reference.key
    }

    /// Makes the window include these bytes of the file, and returns where it has them.
    private mutating func cover(_ range: Range<Int>) -> Range<Int> {
        if range.lowerBound < window.start || range.upperBound > window.start + window.bytes.count {
            let end = max(range.upperBound, min(size, range.lowerBound + Self.windowBytes))
            window = (range.lowerBound, read(range.lowerBound..<end))
        }
        return range.lowerBound - window.start..<range.upperBound - window.start
    }

    /// Returns zeros for the pages that can't be read, so that they cost only their own records.
    private mutating func read(_ range: Range<Int>) -> [UInt8] {
        if let bytes = try? disk.read(file, at: UInt64(range.lowerBound), count: range.count), bytes.count == range.count {
            return bytes
        }
        var bytes: [UInt8] = []
        while bytes.count < range.count {
            let offset = UInt64(range.lowerBound + bytes.count)
            let end = min(range.count, Int(roundUp(offset + 1, to: pageBytes)) - range.lowerBound)
            do {
                bytes += try disk.read(file, at: offset, count: end - bytes.count)
            } catch {
                readError = readError ?? error.description
            }
            bytes += repeatElement(0, count: end - bytes.count)
        }
        return bytes
    }
}
