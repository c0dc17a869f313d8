import BoardRules
import CommandSupport

/// Prints the warnings and refusals of a bulk operation on standard error.
enum NoticePrinter {
    static func print(warnings: [BulkNotice]) {
        for notice in warnings { Console.warn("job \(notice.job): \(text(of: notice))") }
    }

    static func print(refusals: [BulkNotice], of action: BulkAction) {
        let verb = if case .set = action { "change" } else { action.name }
        for notice in refusals { Console.warn("can't \(verb) job \(notice.job): \(text(of: notice))") }
    }

    /// `skipped`: the number of jobs that stay in the trash.
    static func print(skipped: Int, by action: BulkAction) {
        guard skipped > 0, action == .restore || action == .retry else { return }
        Console.note(
            "skipping \(PostingTally.count(skipped, "job")): it was cancelled, its outcome is unknown, another job has its key, "
                + "it has gone on after a failed step, or its on_trash has fired (for the last two, use "
                + "'jobboard restore ID' or 'jobboard bulk restore' with --afresh, --from-step or --keep-steps)")
    }

    private static func text(of notice: BulkNotice) -> String {
        notice.text + (notice.more > 0 ? " (and \(Figures.grouped(notice.more)) more of this kind)" : "")
    }
}
