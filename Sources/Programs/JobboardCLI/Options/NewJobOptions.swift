import ArgumentParser
import BoardRules
import CommandSupport
import FoundationEssentials
import WireFormat

/// The options of a job that `post` and `schedule set` share.
struct NewJobOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The job's details. At most 1 MiB.", valueName: "JSON|@FILE|-"))
    var details: String?

    @Option(help: ArgumentHelp("The job's priority.", valueName: "priority"))
    var priority: JobPriority?

    @Option(help: ArgumentHelp("The job's group, such as customer:7; see 'jobboard group'.", valueName: "group"))
    var group: String?

    @Option(
        name: .customLong("tag"), parsing: .singleValue,
        help: ArgumentHelp("A label to find the job by; can be repeated up to 8 times.", valueName: "tag"))
    var tags: [String] = []

    @Option(help: ArgumentHelp("Trash the job if it is still unclaimed after this long.", valueName: "duration"))
    var expiresAfter: Duration?

    @Option(
        help: ArgumentHelp(
            "The lease of claims that don't specify one. It has no effect under 'jobboard work'.", valueName: "duration"))
    var lease: Duration?

    @Option(
        help: ArgumentHelp(
            "End a claim as a failure when it has lasted this long, even if it is extended.", valueName: "duration"))
    var maxRun: Duration?

    @Option(help: ArgumentHelp("Trash the job after this many failures.", valueName: "number"))
    var maxFailures: Int?

    @Option(
        help: ArgumentHelp(
            "Trash the job after this many expired leases; 0 means never. Default: \(NewJob.defaultMaxLostClaims).",
            valueName: "number"))
    var maxLostClaims: Int?

    @Option(
        help: ArgumentHelp(
            "A job to post when this one is trashed, with this one as its parent: its name, or the whole job.",
            valueName: "name|JSON"))
    var onTrash: String?

    @Option(help: ArgumentHelp("The details of the --on-trash job. At most 256 KiB.", valueName: "JSON|@FILE|-"))
    var onTrashDetails: String?

    var isEmpty: Bool {
        let single: [Any?] = [details, priority, group, expiresAfter, lease, maxRun, maxFailures, maxLostClaims, onTrash]
        return tags.isEmpty && single.allSatisfy { $0 == nil }
    }

    func validate() throws {
        if onTrashDetails != nil, onTrash == nil { throw ValidationError("--on-trash-details requires --on-trash") }
        if details == "-", onTrashDetails == "-" {
            throw ValidationError("--details and --on-trash-details can't both be standard input")
        }
        if let maxRun, maxRun <= .zero { throw ValidationError("--max-run must be greater than 0; omit it for no limit") }
        if (maxFailures ?? 1) < 1 { throw ValidationError("--max-failures must be at least 1; omit it for no limit") }
        if (maxLostClaims ?? 0) < 0 { throw ValidationError("--max-lost-claims can't be negative; 0 means no limit") }
    }

    func newJob(named name: String, id: JobID? = nil) throws(CommandFailure) -> NewJob {
        var job = NewJob(id: id, name: name)
        if let priority { job.priority = priority }
        if let details { job.details = try JSONArgument.read(details, option: "--details") }
        job.group = group
        job.tags = tags
        job.expiresAfter = expiresAfter
        job.lease = lease
        job.maxRun = maxRun
        job.maxFailures = maxFailures
        job.maxLostClaims = maxLostClaims
        if let onTrash {
            var hook = onTrash.hasPrefix("{") ? try Self.hook(json: onTrash) : NewJob(name: onTrash)
            if let onTrashDetails { hook.details = try JSONArgument.read(onTrashDetails, option: "--on-trash-details") }
            job.onTrash = hook
        }
        return job
    }

    private static func hook(json: String) throws(CommandFailure) -> NewJob {
        do {
            return try NewJobJSON.read(Array(json.utf8))
        } catch {
            throw .usage("--on-trash: \(error.message)")
        }
    }
}

extension NewJob {
    /// Continues the trace of this process, unless the job has its own.
    mutating func inheritTrace() {
        let inherited = ProcessInfo.processInfo.environment["TRACEPARENT", default: ""]
        if traceparent == nil, !inherited.isEmpty { traceparent = inherited }
    }
}
