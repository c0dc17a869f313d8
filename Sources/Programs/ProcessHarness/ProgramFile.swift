import FoundationEssentials

/// The paths of this package's executables.
package enum ProgramFile {
    /// The program that is running.
    package static let own: String = {
        let link = "/proc/self/exe"
        let path = try? FileManager.default.destinationOfSymbolicLink(atPath: link)
        return path.flatMap { FileManager.default.isExecutableFile(atPath: $0) ? $0 : nil } ?? link
    }()

    /// Another program, which was built or installed in the same folder.
    package static func beside(_ name: String) -> String {
        URL(filePath: own).deletingLastPathComponent().appending(path: name).path
    }
}
