@_exported public import Jobboard
import Transport
import TransportTLS
import WireFormat

extension JobboardClient.Configuration.TLS {
    /// TLS 1.3 with the authorities in a PEM file. The system's authorities are not trusted.
    ///
    /// The file is read again for each new connection, so an authority can be replaced while the client runs.
    /// - Throws: `invalid_argument` if the file can't be read or has no certificate.
    public init(caFile path: String) throws(JobboardError) {
        let first: [UInt8]
        do { first = try FileBytes.text(path, limit: PEMFile.maxBytes) } catch {
            throw JobboardError(.invalidArgument, error.message)
        }
        let isRegular = FileBytes.isRegular(path)
        try self.init(path) { try isRegular ? FileBytes.text(path, limit: PEMFile.maxBytes) : first }
    }

    /// TLS 1.3 with the authorities in PEM text. The system's authorities are not trusted.
    /// - Throws: `invalid_argument` if the text has no certificate.
    public init(caPEM text: String) throws(JobboardError) {
        try self.init("caPEM") { Array(text.utf8) }
    }

    private init(_ name: String, read: @escaping @Sendable () throws -> [UInt8]) throws(JobboardError) {
        do {
            self.init(try TLSDialer(authoritiesIn: name, read: read))
        } catch {
            throw JobboardError(.invalidArgument, "\(error)", underlying: error)
        }
    }
}
