extension StoredMessages {
    /// The texts that format 7 adds.
    static let ofFormatSeven = [
        "(erased)", "% of the same post", "%:%", "% % on board % is ready, but %", "its claims are paused",
        "no worker is waiting for it", "a descendant", "its child %", "a job on another board", "its on_trash job", "job %",
        "job % on board %", "it will repeat the work of % on another board, which was compensated", "cancel", "unknown",
        "job % %; %", "job % would call % again, which %; restore it by its id", "may have run already", "was cancelled",
        "restore it by its id, or select such jobs with failure~%",
        "the caller of job % has ended or was compensated; restore it by its id",
        "$", "% %%", ", and is in the trash", "a cancelled run can't answer a request",
        "a post with a signal can't have after or after_group",
        "a post with a signal can't have key_until, or an on_conflict other than same",
        "a request's id must be 1 to % printable ASCII characters", "a topic", "an answer", "an emitted value", "counts",
        "counts must be JSON", "first must be the number of values that the claim has emitted before",
        "it has taken % without answering, the first in step '%'",
        "it keeps them in the trash, so restore it once its code reads them", "its inbox has % and %, the first named '%'; %",
        "job % has taken over the signals that it had not read", "n", "no wait has taken them",
        "one request can emit at most % values, with % bytes", "only a value can answer a request", "posted signal", "request",
        "s", "stack", "step '%'", "that signal's name is reserved", "the details of a post with a signal",
        "topics that begin with $ are reserved", "type", "unread can't be combined with steps, suspend or hold",
        "successor % %", "job % was started for the signal '%', and ended without reading it",
        "a signal has no recipient",
        "group % paused", "group % resumed", "group_inherited goes with a group", "shared limit %", "superseded",
        "only single groups can be paused; a pattern can have running 0", "together: groups can share only running and rates",
    ]
}
