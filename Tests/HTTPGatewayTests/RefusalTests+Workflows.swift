extension RefusalTests {
    /// - Parameter signal: the keys of a signal that no longer fits into the inbox of `free`, nor into that of the key k.
    static func workflowCases(
        free: String, held: String, unknown: String, done: String, trashed: String, signal: String
    ) -> [(String, Case)] {
        func calling(_ child: String, on board: String = "b") -> String {
            #"{"who":"w1","child_board":"\#(board)","steps":[{"name":"a","kind":"child","job":\#(child)}]}"#
        }
        let large = #""name":"a","value":"\#(String(repeating: "x", count: 1 << 20))""#
        var cases = [
            (held, Case("recordSteps", #"{"who":"w1","steps":[{\#(large)}]}"#, 413, "too_large")),
            (held, Case("recordSteps", calling(#"{"name":"other","uuid":"\#(free)"}"#), 409, "duplicate")),
            (held, Case("recordSteps", calling(#"{"name":"a"}"#, on: "paused"), 409, "paused")),
            (held, Case("recordSteps", calling(#"{"name":"a","group":"full"}"#), 429, "quota_exceeded")),
            (held, Case("continueJob", #"{"who":"w1","details":{\#(large)}}"#, 413, "too_large")),
            (held, Case("windUpRun", #"{"who":"w1","steps":[{\#(large)}]}"#, 413, "too_large")),
            (free, Case("windUpRun", #"{"who":"w1","ended":true}"#, 409, "not_claimed")),
            (unknown, Case("windUpRun", #"{"who":"w1","ended":true}"#, 404, "not_found")),
        ]
        for (id, key, keys, status, code) in [
            (unknown, "none", signal, 404, "not_found"), (done, "d", signal, 409, "unclaimable"),
            (free, "k", signal, 429, "quota_exceeded"), (free, "k", large, 413, "too_large"),
        ] {
            cases.append((id, Case("signalJob", "{\(keys)}", status, code)))
            cases.append((id, Case("signalByKey", #"{"key":"\#(key)",\#(keys)}"#, status, code)))
        }
        for (id, status, code) in [(unknown, 404, "not_found"), (free, 409, "not_trashed"), (trashed, 409, "duplicate")] {
            cases.append((id, Case("restoreSteps", #"{"afresh":true}"#, status, code)))
        }
        return cases
    }

    /// The request `used` must exist, and the key d must be that of a job that is complete.
    static func conversationCases(held: String, unknown: String, signal: String) -> [(String, Case)] {
        func posting(_ job: String, _ keys: String = #""name":"s""#) -> String { #"{"job":{"name":"a"\#(job)},\#(keys)}"# }
        let large = String(repeating: "x", count: 300_000)
        let reused = #""name":"s","request":"used""#
        return [
            (held, Case("signalJob", "{\(reused)}", 409, "duplicate")),
            (held, Case("signalByKey", #"{"key":"k",\#(reused)}"#, 409, "duplicate")),
            (held, Case("postWithSignal", posting("", reused), 409, "duplicate")),
            (held, Case("postWithSignal", posting(#","key":"d""#), 409, "unclaimable")),
            (held, Case("postWithSignal", posting(#","key":"k""#, signal), 429, "quota_exceeded")),
            (held, Case("postWithSignal", posting(#","details":"\#(large)""#), 413, "too_large")),
            (held, Case("postWithSignal", posting(""), 409, "paused", path: "/v1/boards/paused/post-with-signal")),
            (held, Case("emitOutput", #"{"who":"w1","first":0,"values":[{"topic":"t","value":"\#(large)"}]}"#, 413, "too_large")),
            (held, Case("getAnswer", nil, 404, "not_found", path: "/v1/boards/b/answer?request=none")),
            (unknown, Case("followJob", nil, 404, "not_found")),
        ]
    }

    /// Makes two jobs, a claimed and a trashed one, whose children have not been compensated yet.
    static func compensationCases(post: (String, String) async throws -> Void) async throws -> [(String, Case)] {
        let claimed = id.replacing("0192", with: "a192")
        let trashed = id.replacing("0192", with: "b192")
        for caller in [claimed, trashed] {
            let child = caller.replacing("192", with: "777")
            let job = #"{"name":"a","uuid":"\#(child)","on_trash":{"name":"undo"}}"#
            try await post("jobs", #"{"name":"a","uuid":"\#(caller)"}"#)
            try await post("jobs/\(caller)/claim", #"{"who":"w1","lease_ms":3600000}"#)
            let steps = #"[{"name":"a","kind":"child","job":\#(job)}]"#
            try await post("jobs/\(caller)/record", #"{"who":"w1","strict":true,"steps":\#(steps)}"#)
            try await post("jobs/\(child)/cancel", "{}")
        }
        try await post("jobs/\(trashed)/cancel", "{}")
        let again = #"{"who":"w1","strict":true,"steps":[{"name":"b","kind":"child","job":{"name":"a"}}]}"#
        return [
            (claimed, Case("recordSteps", again, 409, "unclaimable")),
            (claimed, Case("continueJob", #"{"who":"w1","strict":true}"#, 409, "unclaimable")),
            (trashed, Case("restoreSteps", #"{"afresh":true}"#, 409, "unclaimable")),
        ]
    }
}
