public import BoardRules

extension JobboardClient {
    /// The address at which a node accepts clients.
    public struct Endpoint: Hashable, Sendable {
        /// The port that a node uses unless the cluster file names another.
        public static let defaultPort = 7201

        package let host: String
        package let port: Int

        /// An endpoint from a host name or a numeric address; an IPv6 address goes without brackets.
        public static func hostname(_ host: String, port: Int = defaultPort) -> Endpoint {
            Endpoint(host: host, port: port)
        }

        private init(host: String, port: Int) {
            self.host = host
            self.port = port
        }

        /// Parses "host:port"; an IPv6 address needs brackets, as in "[::1]:7201".
        /// - Throws: `invalid_argument` if the text is anything else.
        public init(parsing text: String) throws(JobboardError) {
            guard let endpoint = Self.parse(text) else {
                throw JobboardError(.invalidArgument, "'\(text)' is not a valid host:port address")
            }
            self = endpoint
        }

        static func parse(_ text: String) -> Endpoint? {
            guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[text.index(after: colon)...]) else { return nil }
            var host = text[..<colon]
            if host.first == "[", host.last == "]" {
                host = host.dropFirst().dropLast()
            } else if host.contains(":") {
                return nil
            }
            let endpoint = Endpoint(host: String(host), port: Int(port))
            return endpoint.isValid ? endpoint : nil
        }

        var isValid: Bool { !host.isEmpty && (1...65_535).contains(port) }
    }
}

extension JobboardClient.Endpoint: CustomStringConvertible {
    /// The text form, "host:port".
    public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
