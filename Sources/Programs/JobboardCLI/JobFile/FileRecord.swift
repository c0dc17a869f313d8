import CommandSupport

/// The text of one job in a file: a JSON value or a row of a table.
struct FileRecord: Sendable {
    /// In bytes. A longer text can't be a job, which has at most 1 MiB of details and 3 MiB of steps.
    static let longest = 8 << 20
    /// A text that is too long is still read up to this length, so that it can be set aside.
    private static let longestRead = 64 << 20

    /// Where it starts, counted from 1.
    var line: Int
    var column = 1
    var text: [UInt8] = []
    /// The cells of a row.
    var cells: [[UInt8]] = []
    /// What is wrong with the quotes of a row.
    var misquoting: String?

    /// Why it can't be a job, whatever it says.
    var defect: String? {
        if let misquoting { return misquoting }
        if text.count > Self.longest { return "longer than \(Self.longest) bytes" }
        // A crash leaves zeros in place of the rows that it has lost.
        return text.contains(0) ? "it has zero bytes, so the file may be damaged" : nil
    }

    func requireBoundedLength() throws(CommandFailure) {
        guard text.count > Self.longestRead else { return }
        throw .usage("line \(line): longer than \(Self.longestRead) bytes; is a closing quote missing?")
    }
}

extension UInt8 {
    /// Whether it is dropped between rows and around cells. An escape belongs to the text after it.
    var isBlank: Bool { self <= 0x20 && self != 0 && self != 0x1b }
}
