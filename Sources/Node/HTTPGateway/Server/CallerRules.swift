import NIOConcurrencyHelpers
import NIOCore
import WireFormat

/// Who may ask at all, by the header fields that browsers set.
///
/// A web page anywhere can make its visitor's browser send requests here. `Host` shows a page whose own name was pointed at this
/// address (DNS rebinding); `Origin` shows one that sends from elsewhere.
struct CallerRules: Sendable {
    let hosts: Set<String>
    let origins: Set<String>
    /// Where an operator adds to them. A gateway without a node takes neither from the cluster file.
    private let sources: (hosts: String, origins: String)
    /// The last `Host` that was allowed. Nearly all requests have the same.
    private let lastAllowed = NIOLockedValueBox("")

    init(_ settings: GatewaySettings) {
        sources =
            settings.own == nil
            ? ("JOBBOARD_GATEWAY_ALLOW_HOST or --allow-host", "JOBBOARD_GATEWAY_ALLOW_ORIGIN or --allow-origin")
            : ("JOBBOARD_HTTP_HOSTS, or to \"http_hosts\" in the cluster file", "\"http_origins\" in the cluster file")
        hosts = Set(
            (settings.hosts + [settings.host]).flatMap { [$0.lowercased(), Self.host(of: Self.origin(of: $0).authority)] })
        origins = Set(
            settings.origins.flatMap { text in
                let (scheme, authority) = Self.origin(of: text)
                return [text.lowercased()] + (scheme.map { [$0] } ?? ["http", "https"]).map { "\($0)://\(authority)" }
            }.filter { !$0.hasSuffix("://null") })
    }

    /// The parts of a URL that a browser sends as its origin: no path, and no default port.
    private static func origin(of url: String) -> (scheme: String?, authority: String) {
        let text = url.lowercased().filter { !$0.isWhitespace }
        let mark = text.firstRange(of: "://")
        let scheme = mark.map { String(text[..<$0.lowerBound]) }
        let authority = text[(mark?.upperBound ?? text.startIndex)...].prefix { $0 != "/" }
        let usual = scheme == "https" ? ":443" : ":80"
        return (scheme, String(authority.dropLast(authority.hasSuffix(usual) ? usual.count : 0)))
    }

    func check(_ request: RequestHead) throws(Problem) {
        guard let authority = request[.host], !authority.isEmpty else {
            throw .invalid("missing Host header", key: "Host")
        }
        guard !request.hasTwoHosts else { throw .invalid("duplicate Host header", key: "Host") }
        try check(host: authority)
        guard !request.isRead, let origin = request[.origin] else { return }
        guard isSame(origin, as: authority) || allows(origin) else {
            throw Problem(
                "forbidden", "origin \(Schema.quoted(origin)) may not write; add it to \(sources.origins)", key: "Origin")
        }
    }

    private func check(host authority: String) throws(Problem) {
        if lastAllowed.withLockedValue({ $0 == authority }) { return }
        let host = Self.host(of: authority)
        guard isOwn(host) else {
            throw Problem(
                "forbidden", "host \(Schema.quoted(host)) is not allowed; add it to \(sources.hosts)", key: "Host", status: 421)
        }
        lastAllowed.withLockedValue { $0 = authority }
    }

    /// Whether pages of this origin may use the interface and read its answers.
    func allows(_ origin: String) -> Bool { origins.contains(origin.lowercased()) }

    /// Whether a browser has said that the request comes from one of the gateway's own pages.
    func isSameOrigin(_ request: RequestHead) -> Bool {
        if let site = request[.fetchSite] { return site == "same-origin" }
        return request[.origin].map { isSame($0, as: request[.host] ?? "") } ?? false
    }

    private func isSame(_ origin: String, as authority: String) -> Bool {
        let lowered = origin.lowercased()
        return lowered == "http://\(authority.lowercased())" || lowered == "https://\(authority.lowercased())"
    }

    private func isOwn(_ host: String) -> Bool {
        host == "localhost" || host.hasSuffix(".localhost") || hosts.contains(host)
            || (try? SocketAddress(ipAddress: host, port: 0)) != nil
    }

    /// Without its port, and an IPv6 address without its brackets.
    static func host(of authority: String) -> String {
        let text = authority.lowercased()
        // With the name of a user in front, what a browser takes for the host would be read as something else.
        guard !text.contains("@") else { return text }
        if text.first == "[", let end = text.firstIndex(of: "]") { return String(text[text.index(after: text.startIndex)..<end]) }
        return text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).first.map(String.init) ?? ""
    }
}
