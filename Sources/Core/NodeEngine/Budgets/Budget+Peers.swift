import WireFormat

/// What a stream between nodes may take, and a stranger on a peer port.
extension Budget {
    static let peers = [
        unsentToPeer, handshakeTime, handshakeBytes, recordBytes, streamPing, streamSilence, peerQuestions, repairBytes,
    ]

    package static let peerQuestions = Budget(
        "peer_questions", per: .node, 256, .count,
        meaning: "Peer requests for blocks and snapshots that are waiting for the disk.",
        whenExceeded: "The request is dropped; the peer retries.")

    package static let repairBytes = Budget(
        "repair_bytes", per: .node, 64 << 20, .bytes,
        meaning: "Blocks fetched from peers that are waiting to replace damaged ones.",
        whenExceeded: "The block is dropped and requested again.")

    package static let unsentToPeer = Budget(
        "unsent_bytes_per_peer", per: .connection, 64 << 20, .bytes,
        meaning: "Unsent bytes queued for a peer.",
        whenExceeded: "The node reconnects, and consensus resends what was lost.")

    package static let handshakeTime = Budget(
        "handshake_time", per: .connection, 5000, .milliseconds,
        meaning: "Time from connecting until the greeting arrives, and on the peer port also the proof.",
        whenExceeded: "The connection is closed.")

    package static let handshakeBytes = Budget(
        "handshake_bytes", per: .connection, Framing.maximumHelloFrame, .bytes,
        meaning: "Size of a greeting or proof, the first frames of a connection.", whenExceeded: "The connection is closed.")

    package static let recordBytes = Budget(
        "stream_record_bytes", per: .connection, Framing.maximumRecord, .bytes,
        meaning: "Size of a record between nodes, which is buffered before it can be authenticated.",
        whenExceeded: "The node reconnects.")

    package static let streamPing = Budget(
        "stream_ping_time", per: .connection, 1000, .milliseconds,
        meaning: "Idle time on a peer stream before a ping.", whenExceeded: "A ping is sent.")

    package static let streamSilence = Budget(
        "stream_silence_time", per: .connection, 5000, .milliseconds,
        meaning: "Time between complete records on a peer stream, including pings.",
        whenExceeded: "The node reconnects.")
}
