import Dispatch
import NIOConcurrencyHelpers
package import NIOCore
package import NIOPosix

#if canImport(Darwin)
    import Darwin
#elseif canImport(Musl)
    import Musl
#else
    import Glibc
#endif

/// Resolves host names so that a slow one delays no other.
///
/// NIO's own resolver has one queue for all hosts, numeric ones too, and a lookup can't be cancelled. Here each name has at most
/// one lookup at a time, on its own thread, and its last good addresses stand in while that is slow or fails.
package enum NameResolver {
    private struct Name {
        var lastGood: [SocketAddress] = []
        /// Nil if no lookup is running.
        var waiters: [@Sendable () -> Void]?
        /// The last lookup failed, or the current one has outlasted a caller's timeout.
        var isFailing = false
    }

    private static let names = NIOLockedValueBox<[String: Name]>([:])
    private static let maxNames = 1024
    /// How long a lookup may take before the last good addresses are used.
    private static let staleAfter = TimeAmount.milliseconds(250)

    package static func isFailing(_ host: String) -> Bool { names.withLockedValue { $0[host]?.isFailing ?? false } }

    /// The addresses of hosts, as far as they are found in time. Blocks.
    package static func addresses(of hosts: [String], withinSeconds limit: Double) -> [String: [SocketAddress]] {
        let group = DispatchGroup()
        for host in hosts {
            group.enter()
            refresh(host) { group.leave() }
        }
        _ = group.wait(timeout: .now() + limit)
        return names.withLockedValue { names in hosts.reduce(into: [:]) { $0[$1] = names[$1]?.lastGood } }
    }

    fileprivate static func addresses(of host: String, within limit: TimeAmount, on loop: any EventLoop) -> EventLoopFuture<
        [SocketAddress]
    > {
        let answer = loop.makePromise(of: [SocketAddress].self)
        let hasOld = names.withLockedValue { $0[host]?.lastGood.isEmpty == false }
        let late = loop.scheduleTask(in: hasOld ? min(staleAfter, limit) : limit) {
            answer.succeed(
                names.withLockedValue { names in
                    names[host]?.isFailing = true
                    return names[host]?.lastGood ?? []
                })
        }
        // If the loop shuts down first, the lookup must not touch it.
        let isOver = NIOLockedValueBox(false)
        late.futureResult.whenComplete { result in
            isOver.withLockedValue { $0 = true }
            if case .failure = result { answer.succeed(names.withLockedValue { $0[host]?.lastGood ?? [] }) }
        }
        refresh(host) { isOver.withLockedValue { if !$0 { loop.execute { late.cancel() } } } }
        return answer.futureResult
    }

    private static func refresh(_ host: String, then waiter: @escaping @Sendable () -> Void) {
        let isFirst = names.withLockedValue { names in
            if names.count >= maxNames { names = names.filter { $0.value.waiters != nil } }
            let waiters = names[host]?.waiters
            names[host, default: Name()].waiters = (waiters ?? []) + [waiter]
            return waiters == nil
        }
        guard isFirst else { return }
        // A queue of its own gets a thread even if all others are blocked.
        DispatchQueue(label: "jobboard.resolver").async {
            let found = lookUp(host)
            let waiters = names.withLockedValue { names in
                if !found.isEmpty { names[host]?.lastGood = found }
                names[host]?.isFailing = found.isEmpty
                return names[host]?.waiters.take() ?? []
            }
            for waiter in waiters { waiter() }
        }
    }

    /// Asks the system, which may take seconds. The addresses are in its order, without duplicates, and have the port 0.
    package static func lookUp(_ host: String) -> [SocketAddress] {
        var first: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, nil, nil, &first) == 0 else { return [] }
        defer { freeaddrinfo(first) }
        var found: [SocketAddress] = []
        var next = first
        while let info = next?.pointee {
            next = info.ai_next
            guard let pointer = UnsafeRawPointer(info.ai_addr), [AF_INET, AF_INET6].contains(info.ai_family) else { continue }
            let address =
                info.ai_family == AF_INET
                ? SocketAddress(pointer.load(as: sockaddr_in.self)) : SocketAddress(pointer.load(as: sockaddr_in6.self))
            if !found.contains(address) { found.append(address) }
        }
        return found
    }
}

/// Gives NIO the result of one lookup, so that it still tries all addresses of both families.
private struct KnownAddresses: Resolver, Sendable {
    let all: EventLoopFuture<[SocketAddress]>

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> { addresses(.inet) }
    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> { addresses(.inet6) }
    func cancelQueries() {}

    private func addresses(_ family: NIOBSDSocket.ProtocolFamily) -> EventLoopFuture<[SocketAddress]> {
        all.map { $0.filter { $0.protocol == family } }
    }
}

extension SocketAddress {
    package func with(port: Int) -> SocketAddress {
        var address = self
        address.port = port
        return address
    }
}

extension ClientBootstrap {
    /// Connects to an address or a name. `loop`: the bootstrap's.
    /// - Parameter ordering: the order in which to try a name's addresses of one family.
    package func connect(
        toHost host: String, port: Int, within limit: TimeAmount, on loop: any EventLoop,
        ordering: @escaping @Sendable ([SocketAddress]) -> [SocketAddress] = { $0 }
    ) -> EventLoopFuture<any Channel> {
        if let numeric = try? SocketAddress(ipAddress: host, port: port) { return connectTimeout(limit).connect(to: numeric) }
        // The lookup gives up first, so that the error names it.
        let addresses = NameResolver.addresses(of: host, within: .nanoseconds(limit.nanoseconds / 10 * 9), on: loop)
        let ordered = addresses.map { ordering($0.map { $0.with(port: port) }) }
        return connectTimeout(limit).resolver(KnownAddresses(all: ordered)).connect(host: host, port: port)
    }
}
