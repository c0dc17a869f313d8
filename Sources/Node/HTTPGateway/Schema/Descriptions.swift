/// The longer texts of the OpenAPI document, in Markdown. `Docs/HTTPReference.md` is generated from that document.
enum Descriptions {
    /// What holds for all operations.
    static let interface = """
        A replicated job board. Any node that reaches the leader serves every operation.

        **JSON.** `details`, `result` and the `value` of a step or signal come back byte for byte. jobboard's own numbers stay \
        below 2^53. Unknown or duplicate keys and unknown parameters are refused with 400.

        **Pages.** A page of a list may be short or empty. Continue until its `cursor` is null.

        **Stale reads.** Reads are linearizable. With `fresh=false`, the node answers from its own state, and the header \
        `Jobboard-Read` says which you got. `Jobboard-Age-Ms` is then the time since the node's last contact with a leader; up \
        to about 1000 is normal.

        **Short answers.** With `Prefer: return=minimal`, posts, extends, records, signals, consumes, abandons and trashes \
        answer like an operation of an exchange. They confirm that with `Preference-Applied`.

        **Idempotency keys.** A key has 1 to 128 visible ASCII characters. A repeated answer has `Idempotency-Replayed: true`. \
        The repeated request may differ in white space, and in the order of keys outside `details`, `result`, `progress` and \
        `value`.

        **Jobboard-Cluster.** Send this header back on any operation that takes a token. Its value changes with the cluster's \
        members, but earlier values are still accepted, and one that can't be parsed is ignored. Callers without a valid token \
        don't get it. A gateway that doesn't know its cluster yet omits it too, and answers requests that have it with a plain \
        503.

        **Disconnecting.** If a client disconnects before its claim for the next jobs or its exchange is answered, the jobs \
        return to the board, unless the request has an idempotency key or a `sequence`. A TCP proxy can hide the disconnect; the \
        jobs then return when their leases end.

        **Half-closed connections.** A client may close its sending side right after a request, as `nc -N` does. Closing it over \
        a second into a wait ends the wait, with an empty answer or 503. Closing it at any time ends a stream.

        **HTTP versions.** Nodes speak HTTP/1.1 and 1.0, and close a connection that offers an upgrade. With Java's \
        `HttpClient`, set `version(HTTP_1_1)`. During a flood of connections, some may be closed without a 429.
        """

    /// The rules that neither a summary nor a schema can express, by the name of the operation.
    static let operations: [String: String] = [
        "getJob": "A complete job's `ETag` can change, since its details are returned only once it is read from disk.",
        "getHistory": "The answer ends after about 1 MiB.",
        "recordSteps": """
        A record is atomic and skips the names that the job already has, so it is safe to repeat. It doesn't extend the lease. \
        The keys of a step depend on its `kind`:

        - `value`: the result in `value`.
        - `error`: in `value`, an error that later runs get too. The libraries write its `type` and `message`.
        - `unstored`: none.
        - `sleep`: `delay_ms` or `until`.
        - `signal`: optionally `signal`, and `timeout_ms` or `until`.
        - `child`: `job`, and optionally `detach`.
        """,
        "signalJob": "A repeated signal arrives twice, unless it has an idempotency key.",
        "listSteps": "It also works for a complete job, but then lacks the results of `referenced` steps.",
        "restoreSteps": "Give exactly one of `keep_steps`, `from_step` and `afresh`.",
        "finishJobs": """
        It is not atomic, so check each of the `outcomes`. It is safe to repeat: a consume gets the same outcome, and a second \
        abandon or trash is refused.
        """,
        "exchange": """
        An operation has the keys of its single route, and these:

        - `post`: `job`, or `jobs` for an atomic post.
        - `claim`: `uuid`.
        - `claim_next`: `board` or `boards`. It never waits.
        - `extend`, `record`, `consume`, `abandon`, `trash`: `uuid` and `fence`.
        - `signal`: `uuid` or `key`. Its `name` is the signal's.

        A refused, forbidden or malformed operation has the `error` that its single route would give, and doesn't affect the \
        others. If that is `overloaded`, it had no effect, so send it again in a new request. That happens to all remaining \
        operations once the answer has about 1 MiB (`exchange_full`), for which each recorded step counts 64 bytes. It also \
        happens to the first claims by `name` on a large board.

        A new job comes back as only its `uuid`, `position` and `created_on` if it has nothing but `uuid`, `name`, `details`, \
        `priority`, `book`, `tags`, `traceparent`, `lease_ms`, `max_failures` and `max_lost_claims`. Any other new job comes \
        back without its `details`, and a duplicate comes back whole. Both of those have a `name`.

        The whole request is refused if it has an invalid default, posts more than 8,192 jobs, records or waits for more than \
        131,072 steps, or has more than 2,048 operations when each of the `boards` counts as one.

        If any operation takes effect, an idempotency key is used up, and a repeat gets the same refusals too.
        """,
        "openExchangeSession": """
        Put the token into each exchange, as in `"sequence": {"session": "TOKEN", "number": 1}`. If an answer is lost, send the \
        same operations under the same number to any node, with `"retry": true` in the `sequence`. Only the number is compared, \
        so never use it for other operations.

        Set `acknowledged` as answers arrive, and keep fewer than about 4,000 operations unacknowledged.

        A session lasts 10 minutes after its last exchange with an effect, and 1 minute until the first. After that, requests \
        get 410, so open a new one. For a retry, `error.outcome` is then `unknown`.

        If opening a session gets 429, use idempotency keys. Keep the token secret, and don't share it with a forked process.
        """,
        "keepSession": """
        Compare the answer's `claims` with your own:

        - If a job that you had before the heartbeat is missing, its claim is lost. Stop working on it.
        - If two heartbeats in a row list a job that you don't know, the answer to your claim was lost. Abandon the job.
        - Status 410 means that the session has expired, and all its claims are lost.
        """,
        "watchAllEvents": """
        `Accept: text/event-stream` streams Server-Sent Events, and `Accept: application/x-ndjson` streams JSON lines. Without \
        either, you get one page of up to about 256 KiB. A page looks at about 20,000 events of all boards, so it can be \
        short or empty before the end. The end is reached when `cursor` stays the same.

        A stream sends a `bookmark` when it starts and after every 15 idle seconds. If it falls behind the events that the node \
        keeps, it ends with `compacted`. A node that can't serve sends an `EventSource` an empty stream, so that it reconnects.
        """,
        "watchEvents": "Like `GET /v1/events`, for one board.",
    ]
}
