/// What a leader remembers of answers that are not in the log.
extension Budget {
    static let answers = [noOpAnswers]

    package static let noOpAnswers = Budget(
        "no_op_answers", per: .node, 262_144, .count,
        meaning: "Requests that the leader answered as no-ops in its term; at most 4096 per session.",
        whenExceeded: "The sessions with the most lose their oldest; a retry of such a request is refused with outcome `unknown`."
    )
}
