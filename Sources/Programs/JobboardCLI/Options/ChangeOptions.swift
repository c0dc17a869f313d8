import ArgumentParser
import BoardRules
import CommandSupport

/// What `set` changes about a job, or about each of many.
struct ChangeOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The job's priority.", valueName: "priority"))
    var priority: JobPriority?

    @Option(help: ArgumentHelp("Not claimable before this time (RFC 3339).", valueName: "time"))
    var notBefore: JobTimestamp?

    @Option(help: ArgumentHelp("Not claimable for this long, by this machine's clock.", valueName: "duration"))
    var delay: Duration?

    @Flag(help: "Make the job claimable now, ending any delay, and the backoff of a step.")
    var now = false

    @Option(
        name: .customLong("tag"), parsing: .singleValue,
        help: ArgumentHelp("Replace the job's tags; can be repeated up to 8 times.", valueName: "tag"))
    var tags: [String] = []

    @Flag(help: "Remove the job's tags.")
    var noTags = false

    @Option(help: ArgumentHelp("Trash the job after this many failures; 0 means never.", valueName: "number"))
    var maxFailures: Int?

    func validate() throws {
        if now, notBefore != nil { throw ValidationError("--now and --not-before can't be used together") }
        if delay != nil, now || notBefore != nil { throw ValidationError("--delay can't be used with --now or --not-before") }
        if noTags, !tags.isEmpty { throw ValidationError("--no-tags and --tag can't be used together") }
        if (maxFailures ?? 0) < 0 { throw ValidationError("--max-failures can't be negative") }
        if changes == JobChanges() { throw ValidationError("specify at least one change, such as --priority high") }
    }

    var changes: JobChanges {
        var changes = JobChanges()
        changes.priority = priority
        changes.notBefore = now ? JobTimestamp(milliseconds: 0) : notBefore
        if let delay { changes.notBefore = JobTimestamp(milliseconds: JobTimestamp.now.milliseconds + delay.inMilliseconds) }
        changes.tags = noTags || !tags.isEmpty ? tags : nil
        changes.maxFailures = maxFailures
        return changes
    }
}
