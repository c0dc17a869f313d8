/// What clients can take of the HTTP port. The gateway is a client of the cluster and does not know this module: it has the same
/// numbers in `GatewayLimits`, and a test compares the two.
extension Budget {
    package static let http = [
        Budget(
            "http_connections", per: .node, 4096, .count,
            meaning: "Connections to the HTTP port; at most a quarter of the descriptors.",
            whenExceeded: "The newcomer gets 429 and is closed; from nine tenths on, so does an address with over half."),
        Budget(
            "http_waits", per: .node, 4096, .count,
            meaning: "HTTP requests that wait, and streams of events.",
            whenExceeded: "The request is refused as `overloaded`."),
        Budget(
            "http_received_bytes", per: .node, 64 << 20, .bytes,
            meaning: "Bodies of HTTP requests that are being read or are not answered yet.",
            whenExceeded: "The request is refused as `overloaded`."),
        Budget(
            "http_unsent_bytes", per: .node, 128 << 20, .bytes,
            meaning: "HTTP answers that clients have not read yet, of all together.",
            whenExceeded: "The connection that holds the most is closed."),
        Budget(
            "http_catch_ups", per: .node, 8, .count,
            meaning: "HTTP readers of old events that ask the node at the same time, each on a connection of its own.",
            whenExceeded: "The reader waits for its turn."),
        Budget(
            "http_histories", per: .node, 16, .count,
            meaning: "Histories that are collected for HTTP at the same time.",
            whenExceeded: "The request waits for its turn; when 1024 wait, it is refused as `overloaded`."),
        Budget(
            "http_body_bytes", per: .request, 5 << 20, .bytes,
            meaning: "The body of an HTTP request.",
            whenExceeded: "The request is refused with 413."),
        Budget(
            "http_header_bytes", per: .request, 16 << 10, .bytes,
            meaning: "The address and the header fields of an HTTP request.",
            whenExceeded: "The request is refused with 431."),
        Budget(
            "http_header_fields", per: .request, 100, .count,
            meaning: "The header fields of an HTTP request.",
            whenExceeded: "The request is refused with 431."),
        Budget(
            "http_address_bytes", per: .request, 8 << 10, .bytes,
            meaning: "The path and the query of an HTTP request.",
            whenExceeded: "The request is refused with 414."),
        Budget(
            "http_json_depth", per: .request, 64, .count,
            meaning: "How deep the JSON of a body is nested.",
            whenExceeded: "The request is refused."),
        Budget(
            "http_json_values", per: .request, 1 << 18, .count,
            meaning: "Values in the JSON of a body, without those in details and the like.",
            whenExceeded: "The request is refused."),
        Budget(
            "http_request_time", per: .connection, 10_000, .milliseconds,
            meaning: "How long an HTTP request may take to arrive.",
            whenExceeded: "The connection is closed."),
        Budget(
            "http_read_time", per: .connection, 30_000, .milliseconds,
            meaning: "How long an HTTP answer or a stream may stay unread.",
            whenExceeded: "The connection is closed."),
        Budget(
            "http_idle_time", per: .connection, 75_000, .milliseconds,
            meaning: "How long an HTTP connection may be without a request.",
            whenExceeded: "The connection is closed."),
    ]
}
