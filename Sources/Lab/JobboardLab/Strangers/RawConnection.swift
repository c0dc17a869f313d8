import Foundation
import Transport
import TransportTLS
import WireFormat

/// A plain TCP connection to a node. It sends any bytes, valid or not, and reads only on request. Use it from one thread only.
final class RawConnection {
    /// POLLRDHUP, which Swift can't import from the C library: the peer has closed its sending side.
    private static let hungUp: Int16 = 0x2000

    private let file: Int32
    private(set) var isClosed = false
    /// Bytes that the socket has not accepted yet.
    private var unsent: [UInt8] = []
    private var received: [UInt8] = []
    private var consumed = 0
    private var tls: MemoryTLS?

    /// Starts to connect; nil if there are no descriptors left.
    /// - Parameters:
    /// - port: a node's port on 127.0.0.1.
    /// - source: the last byte of the loopback address to connect from. The honest client uses 127.0.0.1, so a node that counts
    ///   connections by address can tell them apart.
    /// - receiveBuffer: how many unread bytes the kernel buffers.
    init?(to port: Int, from source: UInt8, receiveBuffer: Int32? = nil, tls dialer: TLSDialer? = nil) {
        file = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_NONBLOCK.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard file >= 0 else { return nil }
        if var receiveBuffer {
            setsockopt(file, SOL_SOCKET, SO_RCVBUF, &receiveBuffer, socklen_t(MemoryLayout<Int32>.size))
        }
        var one: Int32 = 1
        setsockopt(file, Int32(IPPROTO_TCP), TCP_NODELAY, &one, socklen_t(MemoryLayout<Int32>.size))
        // Without this, bind would reserve a port for each source address, instead of connect choosing one.
        setsockopt(file, Int32(IPPROTO_IP), 24 /* IP_BIND_ADDRESS_NO_PORT */, &one, socklen_t(MemoryLayout<Int32>.size))
        var code = Loopback.withAddress(last: source, port: 0) { bind(file, $0, $1) }
        if code == 0 {
            code = Loopback.withAddress(last: 1, port: port) { connect(file, $0, $1) }
            if code != 0, errno == EINPROGRESS { code = 0 }
        }
        guard code == 0 else {
            close()
            return
        }
        tls = dialer.flatMap { try? MemoryTLS($0) }
    }

    deinit { close() }

    var descriptor: Int32 { file }
    var hasUnsent: Bool { !unsent.isEmpty || isInHandshake }

    /// Even a connection that reads no answers has to read the server's part of the TLS handshake.
    private var isInHandshake: Bool { tls?.isSecured == false }

    func close() {
        guard !isClosed else { return }
        isClosed = true
        unsent = []
        received = []
        tls.take()?.close()
        _ = Foundation.close(file)
    }

    /// Closes the connection with a reset (RST) instead of a normal close (FIN).
    func reset() {
        guard !isClosed else { return }
        var linger = linger(l_onoff: 1, l_linger: 0)
        setsockopt(file, SOL_SOCKET, SO_LINGER, &linger, socklen_t(MemoryLayout<Glibc.linger>.size))
        close()
    }

    /// Sends as much as the socket accepts now, and keeps the rest for `pump`.
    func send(_ bytes: [UInt8]) {
        guard !isClosed else { return }
        if let tls { tls.send(bytes) } else { unsent += bytes }
        pump()
    }

    /// Sends more of the remaining bytes.
    func pump() {
        if isInHandshake { read(isKept: true, atMost: 1) }
        unsent += tls?.takeOutput() ?? []
        var done = 0
        while !isClosed, done < unsent.count {
            let count = unsent[done...].withUnsafeBytes {
                Foundation.send(file, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
            }
            if count > 0 {
                done += count
            } else if errno == EAGAIN || errno == ENOTCONN || errno == EINTR {
                break
            } else {
                return close()
            }
        }
        unsent.removeFirst(min(done, unsent.count))
    }

    /// Reads at most `most` bytes, if there are any, and detects that the node has closed the connection.
    /// - Parameter isKept: false discards the bytes.
    @discardableResult
    func read(isKept: Bool, atMost most: Int = 1 << 20) -> Int {
        var total = 0
        while !isClosed, total < most {
            let count = withUnsafeTemporaryAllocation(byteCount: 64 << 10, alignment: 8) { buffer -> Int in
                let count = recv(file, buffer.baseAddress, buffer.count, 0)
                guard count > 0 else { return count }
                let bytes = tls?.receive(Array(buffer[..<count])) ?? (isKept ? Array(buffer[..<count]) : [])
                if isKept { received += bytes }
                return count
            }
            if count > 0 {
                total += count
            } else if count < 0, errno == EAGAIN || errno == ENOTCONN || errno == EINTR {
                break
            } else {
                close()
            }
        }
        if total > 0, let output = tls?.takeOutput(), !output.isEmpty {
            unsent += output
            if !isInHandshake { pump() }
        }
        return total
    }

    /// Detects that the node has closed the connection, without reading.
    func look() {
        if isInHandshake { pump() }
        guard !isClosed else { return }
        var state = pollfd(fd: file, events: Self.hungUp, revents: 0)
        guard poll(&state, 1, 0) > 0 else { return }
        if state.revents & (Int16(POLLERR | POLLHUP) | Self.hungUp) != 0 { close() }
    }

    /// All bytes that were read and kept.
    func takeReceived() -> [UInt8] {
        defer {
            received = []
            consumed = 0
        }
        return consumed == 0 ? received : Array(received[consumed...])
    }

    /// The body of the next complete frame that was read; nil if there is none.
    func nextFrame() -> [UInt8]? {
        let rest = received.count - consumed
        guard rest >= Framing.prefixLength else { return nil }
        let length = received.withUnsafeBytes {
            Int(UInt32(littleEndian: $0.loadUnaligned(fromByteOffset: consumed, as: UInt32.self)))
        }
        guard rest >= Framing.prefixLength + length else { return nil }
        let start = consumed + Framing.prefixLength
        let body = Array(received[start..<start + length])
        consumed = start + length
        if consumed == received.count || consumed > 1 << 20 {
            received.removeFirst(consumed)
            consumed = 0
        }
        return body
    }
}

/// Addresses of the form 127.0.0.x.
enum Loopback {
    static func withAddress<Result>(
        last: UInt8, port: Int, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Result
    ) -> Result {
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = UInt16(port).bigEndian
        address.sin_addr.s_addr = (0x7f00_0000 | UInt32(last)).bigEndian
        return withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                body($0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
    }
}
