import Consensus
import PeerProtocol
import WireFormat

/// What nodes send each other, and how connections begin.
extension GoldenSamples {
    private static func peer(_ name: String, _ message: Message, _ golden: String) -> GoldenSample {
        var frame: [UInt8] = []
        PeerCodec.append(PeerFrame(from: NodeID(2), hearsDatagrams: true, message: message), to: &frame)
        return GoldenSample(name, frame, golden)
    }

    static let peers = [
        peer("preVote", .preVote(PreVote(term: 3, lastIndex: 300, lastTerm: 2)), "0700000001010203ac0202"),
        peer("preVoteReply", .preVoteReply(PreVoteReply(term: 2, askedTerm: 3, granted: true)), "06000000020102020301"),
        peer("requestVote", .requestVote(RequestVote(term: 3, lastIndex: 300, lastTerm: 2)), "0700000003010203ac0202"),
        peer(
            "requestVoteReply", .requestVoteReply(RequestVoteReply(term: 3, granted: true, wall: 1000)),
            "070000000401020301e807"),
        peer(
            "appendEntries",
            .appendEntries(
                AppendEntries(
                    term: 3, previousIndex: 300, previousTerm: 2,
                    previousDigest: Digest(high: 0x0001_0203_0405_0607, low: 0x0809_0a0b_0c0d_0e0f), commit: 299,
                    entries: [entry(ofBlock: [0xaa]), entry(ofBlock: [0xbb, 0xcc])])),
            """
            2500000005010203ac0202000102030405060708090a0b0c0d0e0fab020201000000aa02000000bbcc
            """),
        peer("durable", .appendEntriesReply(AppendEntriesReply(term: 3, result: .durable(300))), "0600000006010203ac02"),
        peer(
            "conflict", .appendEntriesReply(AppendEntriesReply(term: 3, result: .conflict(at: 300, hintIndex: 200, hintTerm: 1))),
            "0900000007010203ac02c80101"),
        peer("heartbeat", .heartbeat(Heartbeat(term: 3, round: 4, commit: 300, oldestWriteAge: 5)), "080000000801020304ac0205"),
        peer(
            "heartbeatReply", .heartbeatReply(HeartbeatReply(term: 3, round: 4, durable: 300, wall: 1000)),
            "0a0000000901020304ac02e80700"),
        peer("readIndex", .readIndex(ReadIndex(term: 3, nonce: 4)), "050000000a01020304"),
        peer("readIndexReply", .readIndexReply(ReadIndexReply(term: 3, nonce: 4, index: 300)), "070000000b01020304ac02"),
        peer(
            "snapshotOffer", .snapshotOffer(SnapshotOffer(term: 3, snapshot: snapshot)),
            """
            2d0000000c0102030402ac02e807ad02000102030405060708090a0b0c0d0e0f70101112131415161718191a1b1c1d1e\
            1f
            """),
        peer(
            "installing", .appendEntriesReply(AppendEntriesReply(term: 3, result: .installing(pieces: 300))),
            "060000000d010203ac02"),
        peer(
            "shortReply", .heartbeatReply(HeartbeatReply(term: 3, round: 4, durable: 300, wall: 1000, headroom: .reserve)),
            "0b0000000e01020304ac02e8070001"),
        peer(
            "requestVoteForTransfer", .requestVote(RequestVote(term: 3, lastIndex: 300, lastTerm: 2, isLeadershipTransfer: true)),
            "070000000f010203ac0202"),
        peer("timeoutNow", .timeoutNow(TimeoutNow(term: 3, lastIndex: 300)), "0600000010010203ac02"),
        peer("health", .health(healthReport), "110000001101020305070809ac0204010301020306"),
    ]

    private static var healthReport: HealthReport {
        var report = HealthReport(term: 3)
        report.isLeader = true
        report.number = 7
        report.sentAt = 8
        report.echo = 9
        report.diskDelay = 300
        report.loopLag = 4
        var link = HealthReport.Link(node: NodeID(1))
        link.isReceiving = true
        link.recentLosses = 2
        link.losses = 3
        link.queueDelay = 6
        report.links = [link]
        return report
    }

    private static let digest = Digest(high: 0x0001_0203_0405_0607, low: 0x0809_0a0b_0c0d_0e0f)
    private static let snapshot = SnapshotReference(
        last: EntrySummary(
            kind: .snapshotMark, term: 2, index: 300, time: 1000, nextCommand: 301, digest: digest, byteCount: 112),
        digest: Digest(high: 0x1011_1213_1415_1617, low: 0x1819_1a1b_1c1d_1e1f))

    private static func transfer(_ name: String, _ transfer: Transfer, _ golden: String) -> GoldenSample {
        var frame: [UInt8] = []
        TransferCodec.append(transfer, from: NodeID(2), to: &frame)
        return GoldenSample(name, frame, golden)
    }

    static let transfers = [
        transfer("askContentsAt", .askContentsAt(300), "040000004b02ac02"),
        transfer("askContents of the newest", .askContents(nil), "03000000400200"),
        transfer(
            "askContents", .askContents(snapshot),
            "2c0000004002010402ac02e807ad02000102030405060708090a0b0c0d0e0f70101112131415161718191a1b1c1d1e1f"),
        transfer(
            "contents", .contents(snapshot, table: [0xaa, 0xbb]),
            """
            3100000041020402ac02e807ad02000102030405060708090a0b0c0d0e0f70101112131415161718191a1b1c1d1e1f02\
            000000aabb
            """),
        transfer(
            "askChunk", .askChunk(snapshot, number: 5),
            "2c00000042020402ac02e807ad02000102030405060708090a0b0c0d0e0f70101112131415161718191a1b1c1d1e1f05"),
        transfer(
            "chunk", .chunk(snapshot, number: 5, stored: [0xaa]),
            """
            3100000043020402ac02e807ad02000102030405060708090a0b0c0d0e0f70101112131415161718191a1b1c1d1e1f05\
            01000000aa
            """),
        transfer(
            "noSnapshot", .noSnapshot(snapshot),
            "2c0000004402010402ac02e807ad02000102030405060708090a0b0c0d0e0f70101112131415161718191a1b1c1d1e1f"),
        transfer("askBlock", .askBlock(index: 300, digest: digest), "140000004502ac02000102030405060708090a0b0c0d0e0f"),
        transfer(
            "block", .block(index: 300, digest: digest, bytes: [0xaa]),
            "190000004602ac02000102030405060708090a0b0c0d0e0f01000000aa"),
        transfer(
            "noBlock", .noBlock(index: 300, digest: digest, neverHad: true),
            "150000004802ac02000102030405060708090a0b0c0d0e0f01"),
        transfer(
            "askCorruptBlock", .askCorruptBlock(index: 300, digest: digest),
            "140000004c02ac02000102030405060708090a0b0c0d0e0f"),
        transfer(
            "corruptBlock",
            .corruptBlock(
                index: 300, digest: digest, BlockCopy(bytes: [0xaa, 0, 0xcc, 0, 0], unreadable: [1..<2, 3..<5])),
            "230000004d02ac02000102030405060708090a0b0c0d0e0f0105000000aa00cc0000" + "0101020100"),
        transfer(
            "corruptBlock of a node that has nothing of it", .corruptBlock(index: 300, digest: digest, nil),
            "150000004d02ac02000102030405060708090a0b0c0d0e0f00"),
        transfer(
            "tookSnapshot", .tookSnapshot(snapshot),
            "2b00000047020402ac02e807ad02000102030405060708090a0b0c0d0e0f70101112131415161718191a1b1c1d1e1f"),
        transfer("askLogEnd", .askLogEnd(nonce: 7), "03000000490207"),
        transfer(
            "logEnd", .logEnd(nonce: 7, term: 5, last: snapshot.last),
            "1e0000004a020705010402ac02e807ad02000102030405060708090a0b0c0d0e0f70"),
        transfer("logEnd of a node that lost it", .logEnd(nonce: 7, term: 5, last: nil), "050000004a02070500"),
        transfer("grewOlder", .grewOlder(OpeningMark(number: 300, chance: 0x0102, age: 5)), "080000004e02ac0202010500"),
        transfer("archive", .archive([19, 7]), "080000005002020000001307"),
        transfer("details", .details([1, 1, 0, 0]), "0a00000051020400000001010000"),
    ]

    static let handshakes = [
        GoldenSample(
            "client hello", ClientCodec.encode(ClientHello(cluster: "c", node: 1, leader: "h:1", term: 300)),
            "130000004a42434c0100010001630101" + "03683a31ac0200"),
        GoldenSample(
            "client hello with extensions",
            ClientCodec.encode(
                ClientHello(
                    formats: FormatRange(1, 3), cluster: "c", node: 0, leader: nil,
                    extensions: [GreetingExtension(type: 5, value: [0xaa]), GreetingExtension(type: 300, value: [])])),
            "140000004a42434c010003000163000000020501aaac0200"),
        GoldenSample(
            "peer hello",
            PeerCodec.encode(
                PeerHello(formats: FormatRange(1, 1), cluster: "c", from: NodeID(1), to: NodeID(2), nonce: Array(0..<32))),
            """
            2d0000004a4250480100010001630102000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\
            00
            """),
        GoldenSample(
            "peer proof", PeerCodec.encode(PeerProof(code: Array(0..<32))),
            "240000004a425050000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"),
    ]
}
