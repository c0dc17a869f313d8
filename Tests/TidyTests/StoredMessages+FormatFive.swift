extension StoredMessages {
    /// The texts that format 5 adds.
    static let ofFormatFive = [
        "max_bytes", "a claim can have % names, with % bytes in all",
        "a claim has either one name, or a list of different names",
        " and % more were", " waits for ", " was", "% can name at most % steps",
        "' calls its child again, although the job has recorded other steps since that child failed",
        "%' keeps %, so the job will get that again; to repeat the step, restore the job from it", "%, % and % more",
        "%; cancel one of them", ", ", "a cancelled run can only record results and errors",
        "first needs at least one step, and takes only sleeps, signals and children",
        "give at least one step, or say that the run has ended",
        "it will repeat the work of its % %, which was compensated by job %", "child", "descendant",
        "its caller % was compensated by %, which won't undo this job's work", "its error",
        "its on_trash job % still needs its steps", "its timeout", "its worker lost the claim", "job % has no run to wind up",
        "% still needs its result", "max_failures_is_default goes with max_failures",
        "the signal '%'% not received; a loop keeps its signals with continue_with", "true", "unhandled",
        "unread",
    ]
}
