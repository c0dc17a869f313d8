import Foundation
import ProcessHarness

extension TemporaryCluster {
    /// Sends one request over a socket that bash opens, so that the test needs no HTTP client.
    func http(_ method: String, _ path: String, _ body: String = "", node: Int = 1) throws -> (status: Int, body: String) {
        let request = "\(method) \(path) HTTP/1.0\r\nContent-Type: application/json\r\nContent-Length: \(body.utf8.count)\r\n\r\n"
        let script = #"exec 3<>"/dev/tcp/${0/://}" && printf %s "$1" >&3 && cat <&3"#
        let parts = try TestCluster.run(shell: script, [httpAddresses[node - 1], request + body]).output
            .components(separatedBy: "\r\n\r\n")
        guard parts.count == 2, let status = Int(parts[0].dropFirst("HTTP/1.1 ".count).prefix(3)) else {
            throw TestCluster.Failure(description: "no HTTP response to \(method) \(path)")
        }
        return (status, parts[1].trimmingCharacters(in: .newlines))
    }
}
