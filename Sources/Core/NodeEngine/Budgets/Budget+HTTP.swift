import WireFormat

/// Describes the limits of the HTTP interface. Their values are in `GatewayLimits`.
extension Budget {
    package static let http = [
        Budget(
            "http_connections", per: .node, gateway.connections, .count,
            meaning: "Connections to the HTTP port; at most a quarter of the file descriptors.",
            whenExceeded: "New connections get 429 and are closed. Above 90%, so do those from an address that holds over half."),
        Budget(
            "http_waits", per: .node, gateway.waits, .count,
            meaning: "Long polls and event streams.",
            whenExceeded: "The request is refused as `overloaded`."),
        Budget(
            "http_received_bytes", per: .node, gateway.bodyBytesInAll, .bytes,
            meaning: "Bodies of HTTP requests that are being read or await a response.",
            whenExceeded: "The request is refused as `overloaded`."),
        Budget(
            "http_unsent_bytes", per: .node, gateway.unsentBytes, .bytes,
            meaning: "HTTP responses that clients have not read yet, in total.",
            whenExceeded: "The connection with the most unread bytes is closed."),
        Budget(
            "http_catch_ups", per: .node, GatewayLimits.catchUps, .count,
            meaning: "Concurrent HTTP readers of old events, each with its own connection to the node.",
            whenExceeded: "The reader waits for its turn."),
        Budget(
            "http_histories", per: .node, GatewayLimits.histories, .count,
            meaning: "Concurrent HTTP requests for a job's history.",
            whenExceeded: "The request waits, or is refused as `overloaded` if \(GatewayLimits.waitingHistories) are waiting."),
        Budget(
            "http_body_bytes", per: .request, gateway.bodyBytes, .bytes,
            meaning: "The body of an HTTP request.",
            whenExceeded: "The request is refused with 413."),
        Budget(
            "http_header_bytes", per: .request, gateway.headerBytes, .bytes,
            meaning: "The URL and headers of an HTTP request.",
            whenExceeded: "The request is refused with 431."),
        Budget(
            "http_header_fields", per: .request, gateway.headerFields, .count,
            meaning: "The headers of an HTTP request.",
            whenExceeded: "The request is refused with 431."),
        Budget(
            "http_address_bytes", per: .request, gateway.addressBytes, .bytes,
            meaning: "The path and query of an HTTP request.",
            whenExceeded: "The request is refused with 414."),
        Budget(
            "http_json_depth", per: .request, gateway.jsonDepth, .count,
            meaning: "The nesting depth of a JSON body. Details, results and progress may have 128 levels of their own.",
            whenExceeded: "The request is refused."),
        Budget(
            "http_json_values", per: .request, gateway.jsonValues, .count,
            meaning: "Values in a JSON body, not counting those inside details, results and progress.",
            whenExceeded: "The request is refused."),
        Budget(
            "http_request_time", per: .connection, milliseconds(gateway.requestTime), .milliseconds,
            meaning: "How long an HTTP request may take to arrive. Each 16 KiB of its body wins back a second.",
            whenExceeded: "The request is refused with 408, and the connection is closed."),
        Budget(
            "http_read_time", per: .connection, milliseconds(gateway.readTime), .milliseconds,
            meaning: "How long an HTTP response or stream may stay unread.",
            whenExceeded: "The connection is closed."),
        Budget(
            "http_idle_time", per: .connection, milliseconds(gateway.idleTime), .milliseconds,
            meaning: "How long an HTTP connection may be idle, unless `http_idle_ms` or `gateway --idle-time` is set.",
            whenExceeded: "The connection is closed."),
    ]

    private static let gateway = GatewayLimits()

    private static func milliseconds(_ time: Duration) -> Int { Int(time / .milliseconds(1)) }
}
