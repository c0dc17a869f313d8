import FoundationEssentials
package import Jobboard
import JobboardTLS

/// What a client needs for a cluster with TLS.
package struct ClientCredentials: Sendable {
    package var tls: JobboardClient.Configuration.TLS?
    package var token: JobboardToken?
    /// The same for other processes, which may have another working folder.
    package private(set) var variables: [String: String] = [:]

    package init() {}

    package init(caFile: String?, tokenFile: String?) throws {
        guard tokenFile == nil || caFile != nil else {
            throw CommandFailure.usage("a token is sent only over TLS; pass --tls-ca too, or a cluster file with \"tls\"")
        }
        tls = try caFile.map { try .init(caFile: $0) }
        token = try tokenFile.map { try JobboardToken(file: $0) }
        variables = ["JOBBOARD_TLS_CA": caFile, "JOBBOARD_TOKEN_FILE": tokenFile].compactMapValues { path in
            path.map { $0.hasPrefix("/") ? $0 : FileManager.default.currentDirectoryPath + "/" + $0 }
        }
    }
}
