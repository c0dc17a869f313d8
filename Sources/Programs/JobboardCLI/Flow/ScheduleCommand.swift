import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard schedule`.
struct ScheduleCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schedule", abstract: "Post jobs at regular times, exactly once for each.",
        subcommands: [List.self, Show.self, Next.self, ScheduleSetCommand.self, Pause.self, Resume.self, Run.self, Delete.self])

    /// The schedule that a command is about.
    struct Name: ParsableArguments {
        @Argument(help: ArgumentHelp("The schedule's name.", valueName: "schedule"))
        var schedule: String
    }

    private static func configuration(
        _ name: String, _ abstract: String, _ note: String = "", example: String
    ) -> CommandConfiguration {
        let paragraphs = [note, "Example:\n  jobboard schedule \(example)", "Manual: Docs/Flow.md#schedules"]
        return CommandConfiguration(
            commandName: name, abstract: abstract, discussion: paragraphs.filter { !$0.isEmpty }.joined(separator: "\n\n"))
    }

    struct List: AsyncParsableCommand {
        static let configuration = ScheduleCommand.configuration(
            "list", "List a board's schedules.", example: "list --board reports")

        @OptionGroup var options: FlowOptions

        func run() async throws {
            try await options.withFlow { flow in
                var schedules = [ScheduleStatus]()
                var cursor = nil as String?
                repeat {
                    let page = try await flow.schedules(cursor: cursor)
                    schedules += page.schedules
                    cursor = page.cursor
                } while cursor != nil
                try SchedulePrinter.print(schedules, options.output.format)
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = ScheduleCommand.configuration(
            "show", "Show a schedule and what it has done.", "'jobboard list schedule=NAME' lists its jobs.",
            example: "show nightly")

        @OptionGroup var name: Name
        @OptionGroup var options: FlowOptions

        func run() async throws {
            try await options.withFlow { try SchedulePrinter.print(try await $0.schedule(name.schedule), options.output.format) }
        }
    }

    struct Next: AsyncParsableCommand {
        static let configuration = ScheduleCommand.configuration(
            "next", "List the next times of a schedule.", example: "next nightly -n 10")

        @OptionGroup var name: Name

        @Option(name: [.customShort("n"), .long], help: ArgumentHelp("How many times to list.", valueName: "number"))
        var count = 5

        @OptionGroup var options: FlowOptions

        func validate() throws {
            if !(1...1000).contains(count) { throw ValidationError("--count must be from 1 to 1000") }
        }

        func run() async throws {
            try await options.withFlow { flow in
                let status = try await flow.schedule(name.schedule)
                if status.isPaused { Console.note("the schedule is paused; these would be its times") }
                try SchedulePrinter.print(try await flow.times(of: status.schedule.timing, count: count), options.output.format)
            }
        }
    }

    struct Pause: AsyncParsableCommand {
        static let configuration = ScheduleCommand.configuration(
            "pause", "Stop a schedule until it is resumed.", "The runs in between are not caught up.", example: "pause nightly")

        @OptionGroup var name: Name
        @OptionGroup var options: FlowChangeOptions

        func run() async throws {
            try await options.change(name.schedule, "pause") { flow, name in
                try await flow.pauseSchedule(name)
                try await options.showChanged(name, in: flow)
            }
        }
    }

    struct Resume: AsyncParsableCommand {
        static let configuration = ScheduleCommand.configuration(
            "resume", "Resume a schedule with its next time.", example: "resume nightly")

        @OptionGroup var name: Name
        @OptionGroup var options: FlowChangeOptions

        func run() async throws {
            try await options.change(name.schedule, "resume") { flow, name in
                try await flow.resumeSchedule(name)
                try await options.showChanged(name, in: flow)
            }
        }
    }

    struct Run: AsyncParsableCommand {
        static let configuration = ScheduleCommand.configuration(
            "run", "Post a schedule's job now.", "It works while the schedule is paused. Its overlap rule applies.",
            example: "run nightly")

        @OptionGroup var name: Name
        @OptionGroup var options: FlowChangeOptions

        func run() async throws {
            try await options.change(name.schedule, "run") {
                try JobPrinter.printOne(try await $0.runSchedule($1), options.format)
            }
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = ScheduleCommand.configuration(
            "delete", "Delete a schedule.", "Asks for confirmation. The jobs that it has posted stay.",
            example: "delete nightly --yes")

        @OptionGroup var name: Name
        @OptionGroup var options: FlowChangeOptions

        func run() async throws {
            try await options.change(name.schedule, "delete", destroys: true) { try await $0.deleteSchedule($1) }
        }
    }
}

extension FlowChangeOptions {
    /// Changes one schedule. A dry run, and a question to the user, are only for one that exists.
    fileprivate func change(
        _ name: String, _ verb: String, destroys: Bool = false, _ change: (FlowControl, String) async throws -> Void
    ) async throws {
        try await withFlow { flow in
            if confirmation.dryRun || destroys && !confirmation.yes { _ = try await flow.schedule(name) }
            if try allows("\(verb) schedule \(name)", destroys: destroys) { try await change(flow, name) }
        }
    }

    func showChanged(_ name: String, in flow: FlowControl) async throws {
        try SchedulePrinter.print(try await JobboardError.reading { try await flow.schedule(name) }, format)
    }
}
