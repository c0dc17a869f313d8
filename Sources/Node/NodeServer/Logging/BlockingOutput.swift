import Glibc

/// Output to a file descriptor that may be a pipe or a terminal.
package enum BlockingOutput {
    /// Writes all bytes, however long the reader takes. Returns 0, or the error number.
    package static func write(_ bytes: [UInt8], to file: Int32) -> Int32 {
        bytes.withUnsafeBytes { all in
            var rest = all[...]
            while !rest.isEmpty {
                let part = UnsafeRawBufferPointer(rebasing: rest)
                let count = Glibc.write(file, part.baseAddress, part.count)
                if count < 0, errno == EAGAIN {
                    // Another process that shares the file has made it non-blocking.
                    var ready = pollfd(fd: file, events: Int16(POLLOUT), revents: 0)
                    _ = poll(&ready, 1, -1)
                } else if count < 0, errno != EINTR {
                    return errno
                }
                rest = rest.dropFirst(max(0, count))
            }
            return 0
        }
    }
}
