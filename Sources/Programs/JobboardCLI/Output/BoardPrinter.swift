import BoardRules
import CommandSupport
import WireFormat

/// Prints boards in the chosen format.
enum BoardPrinter {
    private static let columns: [TextTable.Column] = [
        .init("BOARD", .left, .cut), .init("UNCLAIMED", .right), .init("READY", .right), .init("SUSPENDED", .right),
        .init("HELD", .right), .init("CLAIMED", .right),
        .init("TRASHED", .right, .optional), .init("COMPLETE", .right, .optional), .init("PAUSED", .left, .cut),
    ]

    static func print(_ boards: [BoardsPage.Board], _ format: OutputFormat) throws(CommandFailure) {
        try RowPrinter.print(
            boards, format, columns: columns, id: { $0.name }, json: { $0.write($1) },
            cells: { board in
                var counts = [board.unclaimed, board.ready, board.claimed, board.trashed, board.complete].map(String.init)
                counts.insert(contentsOf: [board.flow.suspended, board.flow.held].map { $0 == 0 ? "" : "\($0)" }, at: 2)
                return [board.name] + counts + [paused(board)]
            })
    }

    static func print(_ status: BoardStatus, _ format: OutputFormat) throws(CommandFailure) {
        try RowPrinter.printOne(card(of: status), format, id: status.name) { $0.write(status) }
    }

    private static func paused(_ board: BoardsPage.Board) -> String {
        let names = board.pausedNames == 0 ? [] : ["\(board.pausedNames) \(board.pausedNames == 1 ? "name" : "names")"]
        let whole = board.stopped.isEmpty ? [] : [words(board.stopped)]
        return whole.isEmpty && names.isEmpty ? "-" : (whole + names).joined(separator: ", ")
    }

    /// What is stopped, in the words of the command line.
    private static func words(_ flow: BoardFlow) -> String {
        let words = (flow.contains(.posts) ? ["in"] : []) + (flow.contains(.claims) ? ["out"] : [])
        return words.isEmpty ? "-" : words.joined(separator: ",")
    }

    /// All that is known of a board, one thing per line. Settings that are the cluster's defaults are left out.
    private static func card(of status: BoardStatus) -> RowPrinter.Card {
        let settings = status.settings
        let flow = status.summary.flow
        var fields: RowPrinter.Card = [
            ("board", status.name), ("unclaimed", "\(status.unclaimed), \(status.ready) ready"), ("claimed", "\(status.claimed)"),
            ("trashed", "\(status.trashed)"), ("complete", "\(status.complete)"),
            ("bytes", status.bytes.map(size)), ("ready since", status.readySince.map(RFC3339.text)),
            ("groups", flow.groups == 0 ? nil : "\(flow.groups), holding back \(flow.limited) ready jobs"),
            ("dependent", flow.dependent == 0 ? nil : "\(flow.dependent) jobs wait for others"),
            ("suspended", flow.suspended == 0 ? nil : "\(flow.suspended) jobs wait for a time, a signal or children"),
            (
                "held",
                flow.held == 0 ? nil : "\(flow.held) jobs that workers couldn't go on with; 'jobboard list' says why"
            ),
            ("schedules", flow.schedules == 0 ? nil : "\(flow.schedules)"),
        ]
        for pause in status.pauses {
            let name = pause.name.map { " jobs named \($0)" } ?? ""
            let end = pause.until.map { " until \(RFC3339.text($0))" } ?? ""
            fields.append(
                (
                    "paused",
                    "\(words(pause.flow))\(name) since \(RFC3339.text(pause.since))\(end)"
                        + (pause.reason.map { ": \($0)" } ?? "")
                ))
        }
        let kept = [
            settings.keepComplete.map { "\($0) jobs" }, settings.keepCompleteBytes.map { "\($0) bytes" },
            settings.completeMilliseconds.map(say),
        ].compactMap(\.self)
        fields += [
            ("keep complete", kept.isEmpty ? nil : kept.joined(separator: ", ")),
            ("keep trashed", settings.trashedMilliseconds.map(say)),
            ("first backoff", settings.firstBackoffMilliseconds.map(say)),
            ("longest backoff", settings.longestBackoffMilliseconds.map(say)), ("retry order", settings.retryOrder?.name),
            ("max jobs", settings.maxJobs.map(String.init)), ("max bytes", settings.maxBytes.map(size)),
        ]
        return fields
    }

    private static func size(_ bytes: Int) -> String { Figures.bytes(UInt64(clamping: bytes)) }

    private static func say(_ milliseconds: UInt64) -> String { DurationText.say(milliseconds: Int64(clamping: milliseconds)) }
}
