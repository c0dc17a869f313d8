/// A progress bar on a terminal, in a line that is overwritten with each update.
package struct ProgressBar {
    package static let width = 30

    /// The text of the line: a bar, the percentage, and the caller's remark.
    package static func text(done: UInt64, of total: UInt64, _ remark: String) -> String {
        let share = total == 0 ? 1 : min(1, Double(done) / Double(total))
        let filled = Int(share * Double(width))
        let bar = String(repeating: "█", count: filled) + String(repeating: "░", count: width - filled)
        // Rounded down, so that 100 % appears only when everything is done.
        let percent = "\(Int(share * 100))"
        return "\(bar) \(String(repeating: " ", count: 3 - percent.count))\(percent)%  \(remark)"
    }

    private let isShown: Bool
    private var lastDrawn: ContinuousClock.Instant?
    package private(set) var hasLine = false

    /// `isShown`: by default, whether standard error is a terminal.
    package init(isShown: Bool = Console.isErrorTerminal) {
        self.isShown = isShown
    }

    /// Updates the line, at most ten times a second.
    package mutating func draw(done: UInt64, of total: UInt64, _ remark: @autoclosure () -> String) {
        draw(Self.text(done: done, of: total, remark()))
    }

    /// Updates the line with a text and no bar, if the total is unknown.
    package mutating func draw(_ text: @autoclosure () -> String) {
        guard isShown else { return }
        let now = ContinuousClock.now
        if let lastDrawn, now - lastDrawn < .milliseconds(100) { return }
        lastDrawn = now
        hasLine = true
        Console.noteRaw("\r\u{1B}[K" + Console.printable(text()))
    }

    /// Removes the line, so that other text can be printed.
    package mutating func clear() {
        guard hasLine else { return }
        hasLine = false
        lastDrawn = nil
        Console.noteRaw("\r\u{1B}[K")
    }
}
