/// Rows of text in aligned columns.
package struct TextTable {
    package enum Alignment {
        case left
        case right
    }

    /// What happens to a column if the table is wider than the terminal.
    package enum Fitting {
        /// It stays as it is.
        case whole
        /// Its cells are cut.
        case cut
        /// It is left out, the last such column first.
        case optional
    }

    package struct Column {
        package var title: String
        package var alignment: Alignment
        package var fitting: Fitting

        package init(_ title: String, _ alignment: Alignment = .left, _ fitting: Fitting = .whole) {
            self.title = title
            self.alignment = alignment
            self.fitting = fitting
        }
    }

    /// A column that is printed, by its offset, with its width.
    private struct Slot {
        var column: Int
        var width: Int
    }

    /// Longer cells are truncated, so that one long name does not push the other columns off the screen.
    package static let widest = 44
    /// Columns are left out before cells are cut to less than this, and then cells are cut down to the second number.
    private static let shortest = (comfortable: 12, possible: 6)

    package let columns: [Column]
    private var rows: [[String]] = []
    /// The layout of the rows that `takeText` has returned.
    private var taken: [Slot] = []

    package init(_ columns: [Column]) {
        self.columns = columns
    }

    package mutating func add(_ cells: [String]) {
        precondition(cells.count == columns.count, "a row of \(cells.count) cells in a table of \(columns.count) columns")
        rows.append(cells.map(Self.printable))
    }

    /// The titles and then the rows, one line each, as they fit the terminal at standard output.
    package var text: String { text(within: Console.outputWidth) }

    /// - Parameter width: the most columns of a terminal that a line may take; nil for any number.
    package func text(within width: Int?) -> String {
        let lines = [columns.map(\.title)] + rows
        return text(of: lines, in: slots(for: lines, within: width))
    }

    /// Removes the rows and returns their text. Titles are repeated only if these rows don't fit under the earlier ones.
    package mutating func takeText(within width: Int? = Console.outputWidth) -> String {
        defer { rows = [] }
        let lines = [columns.map(\.title)] + rows
        let needed = slots(for: lines, within: width)
        let widened: [Slot] = taken.map { slot in
            Slot(column: slot.column, width: max(slot.width, needed.first { $0.column == slot.column }?.width ?? 0))
        }
        let hasColumns = needed.allSatisfy { slot in taken.contains { $0.column == slot.column } }
        let continues = hasColumns && excess(of: widened, over: width ?? .max / 2) <= 0
        taken = continues ? widened : needed
        return text(of: continues ? rows : lines, in: taken)
    }

    private func text(of lines: [[String]], in slots: [Slot]) -> String {
        lines.map { line in
            Self.line(slots.map { (line[$0.column], $0.width, columns[$0.column].alignment) }) + "\n"
        }.joined()
    }

    /// Chooses the columns and their widths. Those in which no row has anything are left out.
    private func slots(for lines: [[String]], within width: Int?) -> [Slot] {
        var slots = columns.indices.filter { column in rows.isEmpty || rows.contains { !$0[column].isEmpty } }.map { column in
            Slot(column: column, width: lines.map { TextWidth.columns(of: $0[column]) }.max() ?? 0)
        }
        guard let width else { return slots }
        while excess(of: slots, over: width) > possibleCut(of: slots, to: Self.shortest.comfortable),
            let last = slots.lastIndex(where: { columns[$0.column].fitting == .optional })
        {
            slots.remove(at: last)
        }
        while excess(of: slots, over: width) > 0, possibleCut(of: slots, to: Self.shortest.possible) > 0 {
            let cut = slots.indices.filter { columns[slots[$0].column].fitting == .cut }
            guard let widest = cut.max(by: { slots[$0].width < slots[$1].width }) else { break }
            slots[widest].width -= 1
        }
        return slots
    }

    private func excess(of slots: [Slot], over width: Int) -> Int {
        slots.reduce(-2) { $0 + $1.width + 2 } - width
    }

    private func possibleCut(of slots: [Slot], to shortest: Int) -> Int {
        slots.reduce(0) { $0 + (columns[$1.column].fitting == .cut ? max(0, $1.width - shortest) : 0) }
    }

    /// One line of cells with their widths, two spaces apart. Cells that are wider are cut.
    package static func line(_ cells: [(text: String, width: Int, alignment: Alignment)]) -> String {
        var line = ""
        for (offset, cell) in cells.enumerated() {
            if offset > 0 { line += "  " }
            let text = TextWidth.cut(cell.text, to: cell.width)
            let padding = String(repeating: " ", count: max(0, cell.width - TextWidth.columns(of: text)))
            switch cell.alignment {
            case .left: line += text + padding
            case .right: line += padding + text
            }
        }
        while line.last == " " { line.removeLast() }
        return line
    }

    /// Replaces control characters and invisible characters, and truncates the text to `widest`.
    package static func printable(_ text: String) -> String {
        let line = String(decoding: text.utf8.map { $0 == 0x0a ? 0x20 : $0 }, as: UTF8.self)
        return TextWidth.cut(line.replacingUnseen { _ in "\u{FFFD}" }, to: widest)
    }
}
