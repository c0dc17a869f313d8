import Transport
import WireFormat

/// `FileBytes` for files that the user has named, whose faults are usage errors.
package enum TextFile {
    /// The text as UTF-8. `path`: nil for standard input.
    package static func read(_ path: String?, limit: Int) throws(ConfigurationError) -> [UInt8] {
        do { return try FileBytes.text(path, limit: limit) } catch { throw ConfigurationError(error.message) }
    }

    static func bytes(of file: Int32, named name: String, limit: Int) throws(ConfigurationError) -> [UInt8] {
        do { return try FileBytes.all(of: file, named: name, limit: limit) } catch { throw ConfigurationError(error.message) }
    }
}
