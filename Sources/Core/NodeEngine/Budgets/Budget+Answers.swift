import BoardRules

/// The size of an exchange's answer, and what a leader remembers of answers that are not in the log.
extension Budget {
    static let answers = [exchangeAnswerBytes, noOpAnswers]

    package static let exchangeAnswerBytes = Budget(
        "exchange_answer_bytes", per: .request, BoardLimits().exchangeBytes, .bytes,
        meaning: "The outcomes of one exchange; the one that crosses the limit is completed. A session keeps 256 KiB of them.",
        whenExceeded: "The remaining operations are refused as `overloaded`; the libraries send them again.")

    package static let noOpAnswers = Budget(
        "no_op_answers", per: .node, 262_144, .count,
        meaning: "Requests that the leader answered as no-ops in its term; at most 4096 per session.",
        whenExceeded: "The sessions with the most lose their oldest; a retry of such a request is refused with outcome `unknown`."
    )
}
