import CommandSupport
import FoundationEssentials
import Glibc

/// The processes of a run's script.
extension RunFolder {
    /// The process id of `jobboard work`.
    static let workerVariable = "JOBBOARD_RUN_WORKER"
    /// Scripts trap SIGTERM for a cancel. Hardly any traps this one, and bash still runs its EXIT trap.
    private static let endingSignal = SIGVTALRM

    /// Ends the script, or the command of the step around this one, which might otherwise ignore the exit code and go on as
    /// if its wait were over. Steps that are open finish first, since they may need the script's pipes, servers and files.
    func endScript(isInStep: Bool = false) {
        try? add(["\(getpid())"], to: .ending)
        var tree = ProcessTree()
        while hasWorkingStep(among: Self.script(in: tree, isInStep: isInStep), tree) {
            if !isInStep { closeToSteps() }
            usleep(50_000)
            tree = ProcessTree()
        }
        let processes: [Int32] = signalScript(isInStep: isInStep)
        let end = ContinuousClock.now + RunningCommand.grace
        while processes.contains(where: ProcessTree.isRunning), ContinuousClock.now < end { usleep(1000) }
        for process in processes.filter(ProcessTree.isRunning) { kill(process, SIGKILL) }
    }

    /// Each process has the signal before any ends. Otherwise one could take the end of its input or its child for an answer.
    private func signalScript(isInStep: Bool) -> [Int32] {
        // Two commands that end the script must not stop each other.
        let lock = try? lock(.ending)
        defer { if let lock { close(lock) } }
        let processes: [Int32] = Self.stopScript(isInStep: isInStep)
        for process in processes { kill(process, Self.endingSignal) }
        // Children first, since the kernel hangs up on a group that loses its parent while it has stopped members.
        for process in processes.reversed() { kill(process, SIGCONT) }
        return processes
    }

    /// Stops the script's other processes, also those that they start meanwhile. Returns each after its parent.
    private static func stopScript(isInStep: Bool) -> [Int32] {
        let end = ContinuousClock.now + .seconds(1)
        var seen: Set<Int32> = [getpid()]
        var stopped: [Int32] = []
        var wasStill = false
        while true {
            let tree = ProcessTree()
            let new: [Int32] = script(in: tree, isInStep: isInStep).filter { seen.insert($0).inserted }
            for process in new where kill(process, SIGSTOP) == 0 { stopped.append(process) }
            // A process can fork until it has stopped, so only the next tree is sure to have its child.
            if wasStill && new.isEmpty || ContinuousClock.now > end { return stopped }
            wasStill = new.isEmpty && !stopped.contains(where: tree.isActive)
            if !wasStill { usleep(1000) }
        }
    }

    private static func script(in tree: ProcessTree, isInStep: Bool) -> [Int32] {
        guard isInStep else { return process(in: workerVariable).map(tree.command) ?? [] }
        let outer: Int32? = process(in: StepProcess.outerVariable)
        return tree.descendants(of: tree.lineage(of: getpid()).filter { $0 == outer })
    }

    /// A step that reads the output of a command that has to wait could never finish, so it doesn't count.
    private func hasWorkingStep(among processes: [Int32], _ tree: ProcessTree) -> Bool {
        let ending: [Int32] = lines(of: .ending).compactMap { Int32($0) }
        let open = Set(lines(of: .commands).compactMap { Int32($0) }).intersection(processes).subtracting(ending)
        guard !open.isEmpty else { return false }
        return !open.isSubset(of: ProcessTree.readers(of: ending, among: processes) + tree.lineage(of: getpid()))
    }

    static func process(in variable: String) -> Int32? {
        ProcessInfo.processInfo.environment[variable].flatMap { Int32($0) }
    }
}
