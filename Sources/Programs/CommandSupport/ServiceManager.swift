import Glibc

/// Tells systemd how a service of `Type=notify` is doing; see sd_notify(3). Does nothing without `NOTIFY_SOCKET`.
package enum ServiceManager {
    package static let variable = "NOTIFY_SOCKET"

    package static var isPresent: Bool { SystemText.variable(variable) != nil }

    /// Sends assignments such as `READY=1`, without waiting. Errors are ignored: the service works all the same.
    package static func notify(_ assignments: String...) {
        guard var path = SystemText.variable(variable), !path.isEmpty else { return }
        // A socket in the abstract namespace.
        if path[0] == UInt8(ascii: "@") { path[0] = 0 }
        var address = sockaddr_un()
        guard path.count < MemoryLayout.size(ofValue: address.sun_path) else { return }
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path) }
        let file = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
        guard file >= 0 else { return }
        defer { close(file) }
        let message = Array(assignments.map(Console.printable).joined(separator: "\n").utf8)
        let length = socklen_t(MemoryLayout<sa_family_t>.size + path.count)
        withUnsafePointer(to: address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { _ = sendto(file, message, message.count, 0, $0, length) }
        }
    }
}
