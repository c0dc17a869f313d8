/// The text of one job in a file: a JSON value or a row of a table.
struct FileRecord: Sendable {
    /// In bytes. A longer text can't be a job, which has at most 1 MiB of details and 3 MiB of steps.
    static let longest = 8 << 20

    /// Where it starts, counted from 1.
    var line: Int
    var column = 1
    var text: [UInt8] = []
    /// The cells of a row.
    var cells: [[UInt8]] = []
}
