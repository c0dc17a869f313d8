import Glibc

/// The log counts on overwriting its preallocated segments without new space. On copy-on-write file systems that needs help.
enum CopyOnWrite {
    private static let step: off_t = 4 << 20

    /// Makes new files in the folder be overwritten in place, like `chattr +C`. Only btrfs has that; others refuse it.
    static func turnOff(in folder: Int32) {
        // FS_IOC_GETFLAGS, FS_IOC_SETFLAGS and FS_NOCOW_FL of linux/fs.h, on 64-bit systems.
        var flags: Int32 = 0
        guard ioctl(folder, 0x8008_6601, &flags) == 0, flags & 0x80_0000 == 0 else { return }
        flags |= 0x80_0000
        _ = ioctl(folder, 0x4008_6602, &flags)
    }

    /// Whether a write to `file` that ends at `end` only overwrites.
    static func overwrites(_ file: Int32, upTo end: off_t) -> Bool {
        var status = stat()
        return fstat(file, &status) == 0 && end <= status.st_size
    }

    /// Frees a part of the reserve for a call that has failed for lack of space, although it adds no data: XFS shares the blocks
    /// of a file that was copied until they are overwritten, and btrfs counts its own records against a quota. Returns false if
    /// nothing was freed, and keeps `errno`.
    static func makeRoom(reserve name: String, in folder: Int32) -> Bool {
        let code = errno
        guard code == ENOSPC || code == EDQUOT else { return false }
        let reserve = openat(folder, name, O_RDWR | O_CLOEXEC | O_NOFOLLOW)
        defer {
            if reserve >= 0 { close(reserve) }
            errno = code
        }
        var status = stat()
        return fstat(reserve, &status) == 0 && status.st_size > 0 && ftruncate(reserve, max(status.st_size - step, 0)) == 0
    }
}
