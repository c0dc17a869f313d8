/// An open segment file.
struct SegmentFile {
    let number: UInt64
    let file: FileID
    /// In bytes.
    let size: UInt64

    var name: String { FileNames.segment(number) }
    /// The bytes that batches can use: whole pages only. A file that was truncated may end with a part of a page.
    var capacity: UInt64 { size - size % pageBytes }
}
