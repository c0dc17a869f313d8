import CommandSupport
import Foundation
import ProcessHarness

/// A small disk (tmpfs) for one node. It is enlarged as the log grows, and filled completely to test a full disk.
///
/// It exists only in this process's mount namespace and disappears with it.
struct ChaosDisk: Sendable {
    /// The initial size, and by how much it grows: enough for several segments and the archive.
    private static let step: UInt64 = 256 << 20
    /// With less free space than this, a healthy node could fill its disk, or would not copy the archive.
    private static let minRoom: UInt64 = 192 << 20

    let folder: String

    init(folder: String) throws(CommandFailure) {
        self.folder = folder
        do {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        } catch {
            throw .failed("can't create \(folder)")
        }
        try mount("size=\(Self.step)")
    }

    var dataFolder: String { "\(folder)/data" }
    private var ballast: String { "\(folder)/ballast" }

    private func mount(_ options: String) throws(CommandFailure) {
        try FinishedCommand.succeed(["mount", "-t", "tmpfs", "-o", options, "chaos-disk", folder])
    }

    private var size: (total: UInt64, free: UInt64) {
        var information = statvfs()
        guard statvfs(folder, &information) == 0 else { return (0, 0) }
        let block = UInt64(information.f_frsize)
        return (UInt64(information.f_blocks) * block, UInt64(information.f_bavail) * block)
    }

    /// Used bytes.
    var used: UInt64 { size.total - size.free }

    /// Enlarges the disk if little space is left.
    func growIfNeeded() throws(CommandFailure) {
        let (total, free) = size
        if free < Self.minRoom { try mount("remount,size=\(total + Self.step)") }
    }

    /// Uses up all free space; returns how many bytes that was.
    func fill() throws(CommandFailure) -> UInt64 {
        let file = open(ballast, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw .failed("can't create \(ballast)") }
        defer { close(file) }
        var filled: UInt64 = 0
        var piece = [UInt8](repeating: 0, count: 1 << 20)
        while true {
            let count = write(file, piece, piece.count)
            if count > 0 {
                filled += UInt64(count)
            } else if piece.count > 1 {
                // Less than a whole piece is left.
                piece.removeLast(piece.count - piece.count / 2)
            } else {
                return filled
            }
        }
    }

    /// Unmounts the disk, which deletes its contents. No process may use it any more.
    func remove() {
        try? FinishedCommand.succeed(["umount", folder])
    }

    /// Frees the space that `fill` used up.
    func empty() {
        _ = unlink(ballast)
    }
}
