import Glibc

/// The log counts on overwriting its preallocated segments without new space. On copy-on-write file systems that needs help.
enum CopyOnWrite {
    private static let ballastBytes: off_t = 128 << 20
    private static let step: off_t = 4 << 20

    /// Makes new files in the folder be overwritten in place, like `chattr +C`. Only btrfs has that; others refuse it.
    static func turnOff(in folder: Int32) {
        // FS_IOC_GETFLAGS, FS_IOC_SETFLAGS and FS_NOCOW_FL of linux/fs.h, on 64-bit systems.
        var flags: Int32 = 0
        guard ioctl(folder, 0x8008_6601, &flags) == 0, flags & 0x80_0000 == 0 else { return }
        flags |= 0x80_0000
        _ = ioctl(folder, 0x4008_6602, &flags)
    }

    /// XFS shares the blocks of a file that was copied, until they are overwritten. So the empty `ballast` file holds space for
    /// that, if plenty is free. A copy doesn't share blocks that were never written.
    static func reserve(in ballast: Int32, _ disk: statvfs) {
        var (status, geometry) = (stat(), [UInt8](repeating: 0, count: 112))
        let wanted = min(ballastBytes, off_t(disk.f_blocks * disk.f_frsize / 8))
        // Only XFS answers XFS_IOC_FSGEOMETRY_V1.
        guard off_t(clamping: disk.f_bavail * disk.f_frsize) > 3 * wanted, ioctl(ballast, 0x8070_5864, &geometry) == 0,
            fstat(ballast, &status) == 0, status.st_blocks * 512 < wanted - step
        else { return }
        _ = posix_fallocate(ballast, 0, wanted)
    }

    /// Frees a part of the ballast if a write to `file` that ends at `end` would not make it grow. False if nothing was freed.
    static func makeRoom(for file: Int32, upTo end: off_t, ballast name: String, in folder: Int32) -> Bool {
        var status = stat()
        guard fstat(file, &status) == 0, end <= status.st_size else { return false }
        let ballast = openat(folder, name, O_RDWR | O_CLOEXEC | O_NOFOLLOW)
        guard ballast >= 0 else { return false }
        defer { close(ballast) }
        return fstat(ballast, &status) == 0 && status.st_size > 0 && ftruncate(ballast, max(status.st_size - step, 0)) == 0
    }
}
