/// What connections may take of a node: descriptors, bytes read and not yet understood, bytes to be written, requests.
extension Budget {
    static let connectionBudgets = [
        descriptors, connections, handshakes, handshakesPerAddress, peerHandshakes, receivedBytes,
        frameTime, requestBytesPerTurn, requestsPerConnection, blockingBytes, unsentBytesPerConnection, unsentBytes,
        relayedConnections,
    ]

    package static let descriptors = Budget(
        "descriptors", per: .node, 1 << 20, .count,
        meaning: "Open files and sockets. The process's hard limit (`ulimit -Hn`) applies if it is lower.",
        whenExceeded: "The operation that needs one waits and is retried.")

    package static let connections = Budget(
        "connections", per: .node, 16_384, .count,
        meaning: "Client connections; fewer if descriptors are low, because some are reserved for files and peers.",
        whenExceeded:
            "Above 90 %, the address with the most connections loses its oldest idle one; at the limit, new connections "
            + "are closed."
    )

    package static let handshakes = Budget(
        "handshakes", per: .node, 512, .count,
        meaning: "Client connections that have not completed their handshake, which times out after 5 s.",
        whenExceeded: "The oldest is closed.")

    package static let handshakesPerAddress = Budget(
        "handshakes_per_address", per: .address, 128, .count,
        meaning: "Incomplete client handshakes from one address (for IPv6, one /64).",
        whenExceeded: "When `handshakes` is used up, an address at this limit loses its oldest one first.")

    package static let peerHandshakes = Budget(
        "peer_handshakes", per: .node, 128, .count,
        meaning: "Unauthenticated connections to the peer port.",
        whenExceeded: "The oldest is closed, but an address that holds half of them loses its own first.")

    package static let receivedBytes = Budget(
        "received_bytes", per: .node, 256 << 20, .bytes,
        meaning: "Buffered input: incomplete requests, requests of throttled clients, and greetings on the peer port.",
        whenExceeded: "The connection with the largest product of buffered bytes and buffering time is closed.")

    package static let frameTime = Budget(
        "frame_time", per: .connection, 30_000, .milliseconds,
        meaning: "Time to receive one request, plus a second for every 16 KiB received.",
        whenExceeded: "The connection is closed.")

    /// What each request counts for besides its bytes. Otherwise 40,000 small ones would fit into `requestBytesPerTurn`, and to
    /// park that many takes longer than followers wait for a heartbeat.
    package static let requestOverheadBytes = 256

    package static let requestBytesPerTurn = Budget(
        "request_bytes_per_turn", per: .turn, 1 << 20, .bytes,
        meaning:
            "Request bytes read before the node polls all sockets again; the request that crosses the limit is still "
            + "read. Each request counts as its size plus \(requestOverheadBytes) bytes.",
        whenExceeded: "The rest is read in later turns, round-robin by connection.")

    package static let requestsPerConnection = Budget(
        "requests_per_connection", per: .connection, 4096, .count,
        meaning: "Unanswered requests that don't wait. Waits, watches and waiting claims count as `parked_requests`.",
        whenExceeded: "The node stops reading from the connection until some are answered.")

    package static let blockingBytes = Budget(
        "blocking_bytes", per: .connection, 1 << 20, .bytes, meaning: "Responses that the client has not read yet.",
        whenExceeded: "The node stops reading from the connection until half of them are sent.")

    package static let unsentBytesPerConnection = Budget(
        "unsent_bytes_per_connection", per: .connection, 16 << 20, .bytes, meaning: "Responses that the client has not read yet.",
        whenExceeded: "The connection is closed. From half of this, reads of jobs and parents are refused as `overloaded`.")

    package static let unsentBytes = Budget(
        "unsent_bytes", per: .node, 256 << 20, .bytes, meaning: "Unread responses across all clients.",
        whenExceeded: "The connection with the most is closed.")

    package static let relayedConnections = Budget(
        "relayed_connections", per: .node, 256, .count,
        meaning: "Client connections that a follower relays to the leader; at most one per 32 descriptors.",
        whenExceeded: "The client is redirected to the leader and tries other nodes.")
}
