import ArgumentParser
import BoardRules
import CommandSupport
import Glibc
package import Jobboard

/// `jobboard emit`.
struct EmitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "emit",
        abstract: "In a script under 'jobboard work': emit values for the job's followers, or write its log.",
        usage: "jobboard emit <topic> [<options>]\njobboard emit --log <level> [<options>]",
        discussion: """
            A replay emits nothing again, and what a failed attempt has emitted becomes void. A value has at most 64 KiB; a \
            longer one is left out, and the exit code is 2. Output that can't be delivered causes only a warning.

            A script that has steps must emit inside one if it does so in the background, or saves checkpoints outside steps.

            Examples:
              jobboard emit status --value '{"packed":3}'
              jobboard step run think -- sh -c './model | jobboard emit tokens --lines'
              jobboard emit --log warning --text 'the supplier is slow'

            Manual: Docs/Conversations.md#output
            """)

    @Argument(help: ArgumentHelp("The topic, which must not begin with a dollar sign.", valueName: "topic"))
    var topic: String?

    @Option(help: ArgumentHelp("Write to the job's log, at this level.", valueName: "level"))
    var log: JobLogLine.Level?

    @Option(help: ArgumentHelp("Emit this value.", valueName: "JSON|@FILE|-"))
    var value: String?

    @Option(parsing: .unconditional, help: ArgumentHelp("Emit this text, as a string.", valueName: "text"))
    var text: String?

    @Flag(help: "Emit each line of standard input as a string, as soon as it arrives.")
    var lines = false

    @Flag(help: "With --lines: each line is JSON.")
    var json = false

    @OptionGroup var claim: StepClaimOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        if (topic == nil) == (log == nil) { throw ValidationError("specify either a topic or --log") }
        if [value != nil, text != nil, lines].count(where: \.self) != 1 {
            throw ValidationError("specify one of --value, --text and --lines")
        }
        if json, !lines { throw ValidationError("--json requires --lines") }
        if log != nil, value != nil || json { throw ValidationError("--log takes only --text, or --lines without --json") }
    }

    func run() async throws {
        let single: [UInt8]? = try JSONArgument.read(ifGiven: value, option: "--value") ?? text.map { Array($0.utf8) }
        if let topic { try ScriptOutput.check(topic: topic) }
        try await claim.withClaim(board, cluster) { run in
            guard run.folder != nil else { throw CommandFailure.usage("run 'jobboard emit' in a command of 'jobboard work'") }
            guard let single else { return try await emitLines(in: run) }
            if log == nil { try run.requireCountable() }
            if let refusal = await emit([single], in: run) { throw refusal.error }
        }
    }

    /// Lines that arrive while a request is in flight wait in the pipe, and go together into the next one.
    private func emitLines(in run: ScriptRun) async throws {
        var open: [UInt8] = []
        var count = 0
        var failure: JobboardError?
        var isAtEnd = false
        while !isAtEnd {
            let piece = try await LineFile.read(STDIN_FILENO)
            isAtEnd = piece.isEmpty
            var complete: [[UInt8]] = (open + piece).split(separator: 0x0a, omittingEmptySubsequences: false).map(Array.init)
            // The rest of a line that is too long anyway need not fill the memory.
            open = Array(complete.removeLast().prefix(BoardLimits().jsonBytes))
            if isAtEnd, !open.isEmpty { complete.append(open) }
            if log == nil, !complete.isEmpty { try run.requireCountable() }
            for start in stride(from: 0, to: complete.count, by: BoardLimits().emitValues) {
                let some = Array(complete[start...].prefix(BoardLimits().emitValues))
                if let refusal = await emit(some, in: run), failure == nil {
                    failure = refusal.error
                    failure?.message = "line \(count + refusal.offset + 1): \(refusal.error.message)"
                }
                count += some.count
            }
        }
        if let failure { throw failure }
    }

    /// Returns the first one that is left out, and why.
    private func emit(_ items: [[UInt8]], in run: ScriptRun) async -> (offset: Int, error: JobboardError)? {
        guard log == nil || run.folder?.isReplaying == false else { return nil }
        var refusal: (offset: Int, error: JobboardError)?
        let step: String? = run.currentStep
        await run.changeOutput(isLog: log != nil) { output in
            for (offset, item) in items.enumerated() {
                do throws(JobboardError) { try add(item, to: &output, step: step) } catch { refusal = refusal ?? (offset, error) }
            }
        }
        return refusal
    }

    private func add(_ item: [UInt8], to output: inout ScriptOutput, step: String?) throws(JobboardError) {
        guard let topic else {
            return try output.log(JobLogLine(log ?? .info, String(decoding: item, as: UTF8.self)), step: step)
        }
        guard String(validating: item, as: UTF8.self) != nil else { throw JobboardError(.invalidArgument, "it is not UTF-8") }
        try output.emit(topic, json: json || value != nil ? item : JSONMember.quoted(item), step: step)
    }
}

extension JobLogLine.Level: ExpressibleByArgument {
    package static var allValueStrings: [String] { ["debug", "info", "warning", "error"] }
}
