package import BoardRules

// A refusal by the board's rules is replicated state: sessions keep it for retries, and snapshots and digests include its
// message. So the nodes can't change these messages, and the client rewords the unclear ones before it shows them.
extension JobboardError {
    /// This error with the message that users see. All other fields are unchanged.
    package var reworded: JobboardError {
        var rest = ArraySlice(message.utf8)
        let job = (Rewording.jobOfPost.consume(&rest) ?? []) + (Rewording.hook.consume(&rest) ?? [])
        for rewording in Rewording.all {
            guard let start = rewording.consume(&rest) else { continue }
            var error = self
            error.message = String(decoding: job + start + rest, as: UTF8.self)
            return error
        }
        return self
    }
}

// Released formats carry these facts only in the message.
extension JobboardError {
    /// For a refusal of one job of several in a post: the job's number, from 1, and the message without it.
    package var refusedJob: (number: Int, message: String)? {
        guard let named = message.prefixMatch(of: #/job (\d+) of \d+: /#), let number = Int(named.1) else { return nil }
        return (number, String(message[named.range.upperBound...]))
    }

    /// The caller showed no token, rather than a wrong one.
    package var lacksToken: Bool { code == .unauthorized && message.hasSuffix(Self.tokenRequired.message) }

    /// The job's owner, unless the message names it already.
    package var unnamedOwner: String? { owner.flatMap { message.contains($0) ? nil : $0 } }
}

/// Replaces the start of a stored message. `%` stands for one word: a number, a job id, a tag or a board name.
///
/// Free text from users, such as an owner, a job name or a reason, always follows the fixed part of a message. It is never
/// searched, only copied.
private struct Rewording {
    private static let placeholder = UInt8(ascii: "%")

    private let stored: [UInt8]
    private let shown: [UInt8]

    init(_ stored: String, _ shown: String) {
        self.stored = Array(stored.utf8)
        self.shown = Array(shown.utf8)
    }

    /// If `text` starts with the stored form, removes that part and returns its replacement.
    func consume(_ text: inout ArraySlice<UInt8>) -> [UInt8]? {
        var rest = text
        var words: [ArraySlice<UInt8>] = []
        for (index, byte) in stored.enumerated() {
            if byte == Self.placeholder {
                let next = stored.dropFirst(index + 1).first
                let word = rest.prefix { $0 != UInt8(ascii: " ") && $0 != next }
                words.append(word)
                rest = rest.dropFirst(word.count)
            } else if rest.popFirst() != byte {
                return nil
            }
        }
        text = rest
        return shown.flatMap { byte -> ArraySlice<UInt8> in byte == Self.placeholder ? words.removeFirst() : [byte] }
    }
}

extension Rewording {
    /// Precedes a message about one job of several in a post.
    static let jobOfPost = Rewording("job % of %: ", "job % of %: ")
    /// Precedes a message about a job's `on_trash`.
    static let hook = Rewording("on_trash: ", "on_trash: ")

    static let all: [Rewording] = (sizes + jobs + boards + sessions).map { Rewording($0.0, $0.1) }

    /// The rules build these messages from a subject and the limit that it exceeds.
    private static let sizes: [(String, String)] =
        combine(
            [
                "who", "a job's name", "a key", "traceparent", "an entity's kind", "an entity's name", "a step's name",
                "a signal's name",
            ],
            (" has 1 to % bytes", " must be 1 to % bytes"))
        + combine(
            ["the reason", "the reason of a pause", "the reason of a bulk operation", "a book's name"],
            (" has at most % bytes", " must be at most % bytes"))
        + combine(
            ["the details", "the result", "the progress", "an entity's details", "a step's value", "a signal's value"],
            (" may have % bytes", " must be at most % bytes"))
        + combine(
            [
                "the delay", "the length of a pause", "the time to expiry", "the time for which a key is held",
                "the time for which complete jobs are kept", "the time for which trashed jobs are kept", "a sleep or timeout",
            ], (" is at most % ms", " must be at most % ms"))
        + [
            ("the text of a failure" + " has at most % bytes", "the failure message must be at most % bytes"),
            ("the first pause after a failure" + " is at most % ms", "the first backoff must be at most % ms"),
            ("the longest pause after a failure" + " is at most % ms", "the longest backoff must be at most % ms"),
        ]

    private static func combine(_ subjects: [String], _ predicate: (String, String)) -> [(String, String)] {
        subjects.map { ($0 + predicate.0, $0 + predicate.1) }
    }

    private static let jobs: [(String, String)] = [
        ("fence % is not that of the current claim of job %, which is %", "fence % is stale: job % is now claimed with fence %"),
        (
            "the key is that of job %, which is % and can't be changed any more",
            "the key belongs to job %, which is % and can't be changed"
        ),
        ("the key is that of job ", "the key is already used by job "),
        ("its key is that of job % of the same post", "its key is already used by job % in the same post"),
        ("uuid % is that of the consumed job", "a follow-up job can't reuse uuid % of the consumed job"),
        ("uuid % was posted before with other content", "uuid % was already posted with different content"),
        ("the key would be free already, since key_until is ", "key_until must be in the future, but is "),
        ("job " + "that is gone" + " has the same key by now", "the job's key is now held for a job that no longer exists"),
        ("job % has the same key by now", "the job's key is now used by job %"),
        (
            "the answer would have % bytes, since it contains jobs that exist already; post fewer at once",
            "the response would be too large (% bytes) because it includes existing jobs; post fewer at once"
        ),
        ("one post has at most ", "a post can have at most "),
        ("a job has at most ", "a job can have at most "),
        ("a tag has 1 to % characters out of ", "a tag must be 1 to % characters from "),
        ("the tag % is given twice", "duplicate tag %"),
        ("a job has a delay or not_before, not both", "a job can have a delay or not_before, but not both"),
        ("key_until and on_conflict go with a key", "key_until and on_conflict require a key"),
        (
            "a key is held until key_until or for a time after the post, not both",
            "a key can be held until a fixed time or for a duration, but not both"
        ),
        ("a claim is taken away for a reason; give one", "a reason is required to release a job"),
        ("nothing to change was given", "specify at least one change"),
        ("the cluster holds % jobs, which is the limit", "the cluster is at its job limit (% jobs); consume or purge some"),
        (
            "% keys are held until a certain time, which is nearly the limit",
            "too many keys (%) are held until a fixed time; try again when some have expired"
        ),
        ("the limit of a listing must be 1 to ", "limit must be from 1 to "),
        ("the filter names board %, but the list is of board ", "the filter names board %, but the request is for board "),
        ("the cursor is not one that a page gave", "invalid cursor; use the one from the previous page"),
        ("a filter has at most ", "a filter can have at most "),
        ("the rate of a bulk operation is % to % jobs a second", "the rate of a bulk operation must be % to % jobs per second"),
        (
            "% bulk operations run, which is the limit; wait for one, or cancel it",
            "the limit of % running bulk operations is reached; wait for one to finish, or cancel one"
        ),
    ]

    private static let boards: [(String, String)] = [
        ("a board's name has 1 to % characters out of ", "a board's name must be 1 to % characters from "),
        ("a board's name begins with a letter or digit", "a board's name must start with a letter or digit"),
        ("the cluster holds % boards, which is the limit", "the cluster is at its board limit (% boards)"),
        ("board % takes no ", "board % is paused and accepts no "),
        ("job % waits, since board % gives out no ", "job % can't be claimed: board % is paused and hands out no "),
        ("the pause would be over already, since until is ", "until must be in the future, but is "),
        (
            "this would shorten the pause of the other direction; pause both, or give no end",
            "this would shorten the pause in the other direction; pause both posts and claims, or omit the end time"
        ),
        ("a pause has an end or a length, not both", "a pause can have an end time or a duration, but not both"),
        ("a pause stops posts, claims or both", "specify posts, claims or both"),
        ("nothing to set was given", "specify at least one setting"),
        ("% boards have pauses or settings, which is the limit", "the limit of % boards with pauses or settings is reached"),
        ("a board remembers at most % complete jobs and % bytes of them", "a board can keep at most % complete jobs and % bytes"),
        (
            "boards with settings may remember % complete jobs and % bytes together; % and % are taken",
            "all boards together can keep at most % complete jobs and % bytes; other boards already reserve % jobs and % bytes"
        ),
        (
            "the first pause after a failure, % ms, is longer than the longest, % ms",
            "the first backoff (% ms) must not exceed the longest backoff (% ms)"
        ),
    ]

    private static let sessions: [(String, String)] = [
        ("the session that is to own this is gone; open a new one", "the session has expired or was closed; open a new one"),
        ("session % owns % claims, which is the limit", "session % has reached its limit of % claims"),
        ("% sessions own claims, which is the limit", "the limit of % sessions that own claims is reached"),
        ("the cluster has % sessions, which is the limit", "the limit of % sessions is reached"),
        ("too many idempotency keys were used lately", "too many idempotency keys were used recently"),
        (
            "this idempotency key was used for another request; take a new one",
            "this idempotency key was already used for a different request; use a new key"
        ),
    ]
}
