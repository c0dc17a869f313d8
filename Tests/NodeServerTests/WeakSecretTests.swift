import Foundation
import Testing

@testable import NodeServer

/// A weak `secret` in the cluster file is accepted, as in 8e58e42, and reported.
@Suite struct WeakSecretTests {
    private func weaknesses(of secret: String, mode: Int) throws -> [String] {
        let path = FileManager.default.temporaryDirectory.appending(path: "jobboard-cluster-\(UUID().uuidString)").path
        try #require(FileManager.default.createFile(atPath: path, contents: nil, attributes: [.posixPermissions: mode]))
        defer { try? FileManager.default.removeItem(atPath: path) }
        let source = SecretSource.text(secret, file: path)
        #expect(try source.read() == secret)
        return source.weaknesses.map { $0.replacing(path, with: "FILE") }
    }

    @Test func `each weakness is reported`() throws {
        let short = "FILE: \"secret\" has 5 characters and needs at least 32; generate one with 'jobboard secret new'"
        let exposed = "FILE: the file with the \"secret\" is accessible to other users (mode 644); run: chmod 600 FILE"
        #expect(try weaknesses(of: "short", mode: 0o600) == [short])
        #expect(try weaknesses(of: ClusterSecret.fresh(), mode: 0o644) == [exposed])
        #expect(try weaknesses(of: "short", mode: 0o644) == [short, exposed])
        #expect(try weaknesses(of: ClusterSecret.fresh(), mode: 0o600) == [])
    }
}
