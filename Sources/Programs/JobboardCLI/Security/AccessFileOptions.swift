import ArgumentParser
import CommandSupport
import EventLog
import Glibc
import NodeServer

/// The option `--access-file`, and changes to that file.
struct AccessFileOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The access file.", valueName: "file", variable: "JOBBOARD_ACCESS_FILE"), completion: .file())
    var accessFile: String

    func read() throws -> AccessFile {
        try AccessFile(try TextFile.read(accessFile, limit: AccessFile.maxBytes), path: accessFile)
    }

    /// Replaces the file at once, so that a node never reads half of it. Its owner, mode and comments stay.
    func change<Answer>(creating: Bool = false, _ body: (inout AccessFile) throws -> Answer) throws -> Answer {
        let resolved = realpath(accessFile, nil)
        defer { free(resolved) }
        let path = resolved.map { String(cString: $0) } ?? accessFile
        let folder = open(path.lastIndex(of: "/").map { String(path[...$0]) } ?? ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw failure }
        defer { close(folder) }
        // Otherwise one of two commands at the same time could undo a revocation.
        guard flock(folder, LOCK_EX) == 0 else { throw failure }
        let exists = access(path, F_OK) == 0
        let original = try exists || !creating ? TextFile.read(accessFile, limit: AccessFile.maxBytes) : AccessFile().text
        var file = try AccessFile(original, path: accessFile)
        let answer = try body(&file)
        try file.check()
        let text = try file.text(editing: original, path: accessFile)
        let draft = "\(path).new-\(getpid())"
        guard text.count <= AccessFile.maxBytes else { throw CommandFailure.usage("\(accessFile): would exceed 1 MiB") }
        try NewFile.write(text, to: draft, isPrivate: true)
        defer { unlink(draft) }
        guard !exists || NewFile.copyOwnerAndMode(from: path, to: draft), rename(draft, path) == 0, fsync(folder) == 0 else {
            throw failure
        }
        Console.note(Console.printable("\(exists ? "updated" : "created") \(accessFile); copy it to all nodes"))
        return answer
    }

    private var failure: CommandFailure { .usage("\(accessFile): \(FileTrouble.text(errno, at: accessFile))") }
}
