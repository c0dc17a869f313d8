import Glibc

// Repeats system calls where that is safe, and turns their failures into errors.
extension PosixDisk {
    static func retrying<Value: SignedInteger>(_ body: () -> Value) -> Value {
        while true {
            let value = body()
            if value >= 0 || errno != EINTR { return value }
        }
    }

    @discardableResult
    static func call<Value: SignedInteger>(
        _ name: String, _ file: @autoclosure () -> String, _ body: () -> Value
    ) throws(DiskError) -> Value {
        let value = retrying(body)
        guard value < 0 else { return value }
        let code = errno
        throw failure(name, file(), code)
    }

    /// For calls that change nothing on the disk, so that they can be repeated if descriptors or memory ran out.
    @discardableResult
    static func repeatableCall<Value: SignedInteger>(
        _ name: String, _ file: @autoclosure () -> String, _ body: () -> Value
    ) throws(DiskError) -> Value {
        let value = retrying(body)
        guard value < 0 else { return value }
        let code = errno
        throw failure(name, file(), code, changesNothing: true)
    }

    /// For reads, writes and renames. If the system has no memory for the call, it has changed nothing and is repeated here,
    /// since the caller can't stop halfway. Never use this for a sync: a failed one may have dropped the data that it should have
    /// written.
    @discardableResult
    static func callRetryingOnNoMemory<Value: SignedInteger>(
        _ name: String, _ file: @autoclosure () -> String, _ body: () -> Value
    ) throws(DiskError) -> Value {
        let value = whileScarce(body)
        guard value < 0 else { return value }
        let code = errno
        throw failure(name, file(), code)
    }

    /// Repeats the call for up to 30 seconds while the system has no memory for it.
    static func whileScarce<Value: SignedInteger>(_ body: () -> Value) -> Value {
        for _ in 0..<3000 {
            let value = retrying(body)
            guard value < 0, errno == ENOMEM || errno == EAGAIN else { return value }
            usleep(10_000)
        }
        return retrying(body)
    }

    static func failure(
        _ call: String, _ file: String, _ code: Int32, changesNothing: Bool = false, in folder: String? = nil
    ) -> DiskError {
        let reason: DiskError.Reason =
            switch code {
            case EMFILE, ENFILE, ENOMEM, EAGAIN, EINTR: changesNothing ? .transient : .failed
            case ENOENT: .notFound
            case ENOSPC, EDQUOT: .noSpace
            case EACCES, EPERM, EROFS: .denied
            default: .failed
            }
        return DiskError(reason, "\(call) \(file): \(FileTrouble.text(code, at: file, ownFolder: folder))")
    }
}
