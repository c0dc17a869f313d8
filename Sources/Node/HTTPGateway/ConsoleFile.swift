import CConsole

/// A file of the web console, which is part of the program.
struct ConsoleFile: Sendable {
    let name: String
    let bytes: [UInt8]

    static let all: [ConsoleFile] = {
        var count = 0
        let files = jobboard_console_files(&count)
        return UnsafeBufferPointer(start: files, count: count).map { file in
            ConsoleFile(
                name: String(cString: file.name), bytes: Array(UnsafeBufferPointer(start: file.bytes, count: file.count)))
        }
    }()

    /// The page that loads the others.
    static let page = "index.html"

    static func find(_ name: String) -> ConsoleFile? { all.first { $0.name == name } }

    var mediaType: String {
        switch name.split(separator: ".").last {
        case "js": "text/javascript"
        case "css": "text/css"
        default: "text/html"
        }
    }
}
