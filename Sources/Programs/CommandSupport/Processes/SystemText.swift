import CProcess
import Glibc

/// The arguments and the environment as bytes, which need not be UTF-8. `CommandLine.arguments` and `ProcessInfo` replace invalid
/// bytes.
package enum SystemText {
    /// The environment of this process: a `NAME=value` for each variable.
    package static var environment: [[UInt8]] {
        var entries: [[UInt8]] = []
        guard var offset = jobboard_environment() else { return [] }
        while let entry = offset.pointee {
            entries.append(bytes(of: entry))
            offset += 1
        }
        return entries
    }

    /// The environment of this process with some variables changed or added.
    package static func environment(with changes: [String: String]) -> [[UInt8]] {
        let names = changes.keys.map { Array("\($0)=".utf8) }
        let kept = environment.filter { entry in !names.contains { entry.starts(with: $0) } }
        return kept + changes.sorted { $0.key < $1.key }.map { Array("\($0)=\($1)".utf8) }
    }

    package static func variable(_ name: String) -> [UInt8]? {
        let start = Array("\(name)=".utf8)
        return environment.first { $0.starts(with: start) }.map { Array($0.dropFirst(start.count)) }
    }

    /// The arguments of this process, without its name.
    package static var arguments: [[UInt8]] {
        (1..<max(1, Int(CommandLine.argc))).compactMap { CommandLine.unsafeArgv[$0].map { bytes(of: $0) } }
    }

    /// The bytes of the last arguments of the command line, which the parser has returned as text.
    package static func lastArguments(_ words: [String]) -> [[UInt8]] {
        let last = Array(arguments.suffix(words.count))
        let isSame = last.map { String(decoding: $0, as: UTF8.self) } == words
        return isSame ? last : words.map { Array($0.utf8) }
    }

    /// Refuses arguments that are not UTF-8, because the parser would alter them. The commands that `work` and `step run` start
    /// get their own arguments unchanged, so those are not checked.
    package static func check(_ arguments: [[UInt8]]) throws(CommandFailure) {
        let isWork = arguments.first == Array("work".utf8) || arguments.starts(with: ["step", "run"].map { Array($0.utf8) })
        for (offset, argument) in arguments.enumerated() {
            if isWork, argument == Array("--".utf8) { return }
            guard String(validating: argument, as: UTF8.self) == nil else { continue }
            throw .usage(
                "argument \(offset + 1) is not valid UTF-8: \(Console.printable(String(decoding: argument, as: UTF8.self)))")
        }
    }

    private static func bytes(of text: UnsafePointer<CChar>) -> [UInt8] {
        Array(UnsafeRawBufferPointer(start: text, count: strlen(text)))
    }
}
