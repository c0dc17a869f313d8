import Dispatch
import Glibc
import Synchronization
package import Logging
package import TransportTLS

/// The certificates and the access file of a node or gateway. They are reloaded when they change.
package final class SecurityFiles: Sendable {
    private let certificates: WatchedFiles<TLSIdentity>
    private let access: WatchedFiles<AccessTable>?
    private let history = Mutex((removals: 0, isStale: false))
    /// A hanging file system must not block a thread that runs tasks.
    private let queue = DispatchQueue(label: "jobboard.reload")

    /// `node`: its name and the file of its authorities; nil for a gateway on its own.
    package init(
        certificate: String, key: String, node: (name: NodeName, authorities: String)? = nil, access: String? = nil
    ) throws(ConfigurationError) {
        do {
            certificates = try WatchedFiles {
                [
                    try TextFile.read(certificate, limit: PEMFile.maxBytes),
                    try PrivateFile.read(key, as: "the private key", ifMissing: "see 'jobboard certs'"),
                    try node.map { try TextFile.read($0.authorities, limit: PEMFile.maxBytes) } ?? [],
                ]
            } make: { texts in
                try TLSIdentity(
                    certificate: PEMFile(certificate, texts[0]), key: PEMFile(key, texts[1]),
                    node: node.map { ($0.name, PEMFile($0.authorities, texts[2])) }, now: time(nil))
            }
            self.access = try access.map { path in
                try WatchedFiles {
                    [try PrivateFile.read(path, as: "the access file", ifMissing: "create it with 'jobboard tokens add'")]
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

    /// How often an authority has been removed.
    var removals: Int { history.withLock { $0.removals } }

    /// A file is bad, so older contents are in force.
    var isStale: Bool { history.withLock { $0.isStale } }

    /// Looks at the files every second, until the task is cancelled.
    package func watch(_ logger: Logger) async {
        logDoubts(logger)
        var wasValid = true
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            await reload(logger, isAsked: false)
            let isValid = identity.isValid(at: time(nil))
            if wasValid, !isValid { logger.error("the certificate is not valid now: new TLS connections fail") }
            wasValid = isValid
        }
    }

    /// `isAsked`: report a bad file even if it has been reported before.
    package func reload(_ logger: Logger, isAsked: Bool) async {
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            queue.async { [self] in
                defer { continuation.resume() }
                let before = identity
                let tls = certificates.refresh()
                let tokens = access?.refresh()
                history.withLock {
                    if !identity.trustsAll(of: before) { $0.removals += 1 }
                    $0.isStale = tls.hasFailed || tokens?.hasFailed == true
                }
                if tls == .reloaded {
                    logger.notice("reloaded the certificates")
                    logDoubts(logger)
                }
                if case .failed(let reason, let isNew) = tls, isNew || isAsked {
                    logger.error("can't reload the certificates: keeping the old ones", metadata: [LogKey.reason: "\(reason)"])
                }
                if tokens == .reloaded { logger.notice("reloaded the access file") }
                if case .failed(let reason, let isNew)? = tokens, isNew || isAsked {
                    logger.error("can't reload the access file: keeping the old one", metadata: [LogKey.reason: "\(reason)"])
                }
            }
        }
    }

    private func logDoubts(_ logger: Logger) {
        for doubt in identity.doubts { logger.warning("check the certificates", metadata: [LogKey.reason: "\(doubt)"]) }
    }
}
