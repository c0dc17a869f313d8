import Dispatch
import Glibc
package import Logging
package import TransportTLS

/// The certificates and the access file of a node or gateway. They are reloaded when they change.
package final class SecurityFiles: Sendable {
    private let certificates: WatchedFiles<TLSIdentity>
    private let access: WatchedFiles<AccessTable>?
    /// A hanging file system must not block a thread that runs tasks.
    private let queue = DispatchQueue(label: "jobboard.reload")

    /// `node`: its name and the file of its authorities; nil for a gateway on its own.
    package init(
        certificate: String, key: String, node: (name: NodeName, authorities: String)? = nil, access: String? = nil
    ) throws(ConfigurationError) {
        do {
            certificates = try WatchedFiles {
                [
                    try TextFile.read(certificate, limit: PEMFile.mostBytes),
                    try PrivateFile.read(key, as: "the private key", ifMissing: "see 'jobboard certs'"),
                    try node.map { try TextFile.read($0.authorities, limit: PEMFile.mostBytes) } ?? [],
                ]
            } make: { texts in
                try TLSIdentity(
                    certificate: PEMFile(certificate, texts[0]), key: PEMFile(key, texts[1]),
                    node: node.map { ($0.name, PEMFile($0.authorities, texts[2])) }, now: time(nil))
            }
            self.access = try access.map { path in
                try WatchedFiles {
                    [try PrivateFile.read(path, as: "the \"access_file\"", ifMissing: "create it with 'jobboard tokens add'")]
                } make: {
                    AccessTable(try AccessFile($0[0], path: path))
                }
            }
        } catch {
            throw ConfigurationError("\(error)")
        }
    }

    package var identity: TLSIdentity { certificates.value }

    /// Nil if everything is allowed.
    var table: AccessTable? { access?.value }

    /// Looks at the files every second, until the task is cancelled.
    package func watch(_ logger: Logger) async {
        while (try? await Task.sleep(for: .seconds(1))) != nil { await reload(logger, isAsked: false) }
    }

    /// `isAsked`: report a bad file even if it has been reported before.
    package func reload(_ logger: Logger, isAsked: Bool) async {
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            queue.async { [self] in
                defer { continuation.resume() }
                let tls = certificates.refresh()
                if tls == .reloaded { logger.notice("reloaded the certificates") }
                if case .failed(let reason, let isNew) = tls, isNew || isAsked {
                    logger.error("can't reload the certificates: keeping the old ones", metadata: [LogKey.reason: "\(reason)"])
                }
                let tokens = access?.refresh()
                if tokens == .reloaded { logger.notice("reloaded the access file") }
                if case .failed(let reason, let isNew)? = tokens, isNew || isAsked {
                    logger.error("can't reload the access file: keeping the old one", metadata: [LogKey.reason: "\(reason)"])
                }
            }
        }
    }
}
