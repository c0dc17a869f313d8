/// The text of one job in a file: a JSON value or a row of a table.
struct FileRecord: Sendable {
    /// In bytes. A longer text can't be a job, whose details have at most 256 KiB.
    static let longest = 2 << 20

    /// Where it starts, counted from 1.
    var line: Int
    var column = 1
    var text: [UInt8] = []
    /// The cells of a row.
    var cells: [[UInt8]] = []
}
