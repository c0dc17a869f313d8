import CertificateIssuing
import CommandSupport
import NodeServer
import TransportTLS
import WireFormat

extension ClusterDescription {
    /// The files of a secure cluster are beside its cluster file.
    func writeSecurityKeys(_ writer: inout JSONWriter) {
        writer.key("tls")
        writer.raw(Array(#"{"ca_file":"ca.pem","cert_file":"node-{node}.pem","key_file":"node-{node}.key"}"#.utf8))
        writer.field("access_file", "access.json")
    }

    /// Creates those files, and returns the credentials of an administrator.
    func createSecurityFiles(in folder: String, anonymous: AccessRoles) throws -> ClientCredentials {
        func write(_ text: some Sequence<UInt8>, _ name: String) throws {
            try NewFile.write(text, to: "\(folder)/\(name)", isPrivate: true)
        }
        let year = Duration.seconds(365 * 86_400)
        let authority = try CertificateAuthority(lasting: year)
        try write(try authority.own.certificate.utf8, "ca.pem")
        for (id, node) in zip(1..., nodes) {
            let issued = try authority.issue(to: NodeName(cluster: name, id: UInt64(id)), hosts: [node.host], lasting: year)
            try write(issued.certificate.utf8, "node-\(id).pem")
            try write(issued.key.utf8, "node-\(id).key")
        }
        var access = AccessFile()
        access.entries = [AccessFile.Entry(Grant(principal: "admin", roles: .admin))]
        try write(access.entries[0].addToken(expires: nil).utf8, "admin.token")
        if !anonymous.isEmpty { access.entries.append(AccessFile.Entry(Grant(principal: Grant.anonymous, roles: anonymous))) }
        try write(access.text, "access.json")
        return try ClientCredentials(caFile: "\(folder)/ca.pem", tokenFile: "\(folder)/admin.token")
    }
}
