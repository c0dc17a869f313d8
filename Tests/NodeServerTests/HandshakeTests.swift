import Consensus
import EventLog
import PeerProtocol
import Testing
import WireFormat

@testable import NodeServer

/// Both sides of a handshake, without sockets.
@Suite struct HandshakeTests {
    private static func context(
        _ node: UInt64, secret: String = "s", cluster: String = "c", members: [UInt64] = [1, 2, 3]
    ) -> PeerContext {
        PeerContext(
            cluster: cluster, own: NodeID(node), membership: Membership(voters: members),
            secret: ClusterSecret(secret, cluster: cluster), epoch: node)
    }

    private static func facts(_ extensions: [GreetingExtension] = []) -> [GreetingExtension] {
        context(1).facts.extensions + extensions
    }

    private var dialler = DialingHandshake(context: Self.context(1), peer: NodeID(2), nonce: Array(repeating: 1, count: 32))
    private var acceptor = AcceptingHandshake(context: Self.context(2), nonce: Array(repeating: 2, count: 32))

    private static func body(_ frame: [UInt8]) -> [UInt8] { Array(frame[Framing.prefixLength...]) }

    /// The acceptor's answer to a hello or a proof, as the body of a frame.
    private static func answer(_ acceptor: inout AcceptingHandshake, _ body: [UInt8]) throws -> [UInt8] {
        switch try body.withUnsafeBytes({ try acceptor.take($0) }) {
        case .send(let frame), .refuse(let frame, _), .proved(_, let frame, _, _), .checked(_, let frame): Self.body(frame)
        }
    }

    @Test mutating func `both sides prove themselves and have the same keys, crossed`() throws {
        let greeting = try Self.answer(&acceptor, Self.body(dialler.greeting))
        guard case .send(let proof) = try greeting.withUnsafeBytes({ try dialler.take($0) }) else {
            Issue.record("no proof")
            return
        }
        guard
            case .proved(let peer, let answer, let accepted, let facts) = try Self.body(proof).withUnsafeBytes({
                try acceptor.take($0)
            }),
            case .proved(let dialled, let theirs) = try Self.body(answer).withUnsafeBytes({ try dialler.take($0) })
        else {
            Issue.record("not proved")
            return
        }
        #expect(peer == NodeID(1) && facts.epoch == 1 && theirs.epoch == 2)
        #expect(dialled.sending == accepted.receiving && dialled.receiving == accepted.sending)
        #expect(dialled.sending != dialled.receiving)
    }

    @Test func `nodes of different generations refuse each other, and an empty one hears of the later`() {
        let old = Self.context(1)
        let restored = Self.context(2)
        let empty = Self.context(3)
        restored.openings.opened(nil, met: [:], origin: FolderOrigin(membership: Membership(voters: [1, 2, 3], generation: 77)))
        empty.openings.opened(nil, met: [:], origin: FolderOrigin(isEmpty: true))
        // 0.1.0 compares only the digests.
        #expect(old.facts.membership != restored.facts.membership && old.facts.membership == empty.facts.membership)
        #expect(restored.refusal(of: NodeID(1), old.facts, isDialled: true)?.contains("node 1 has older data") == true)
        #expect(old.refusal(of: NodeID(2), restored.facts, isDialled: true)?.contains("this node has older data") == true)
        #expect(empty.refusal(of: NodeID(2), restored.facts, isDialled: true, isCheck: true) == nil)
        #expect(
            empty.refusal(of: NodeID(2), restored.facts, isDialled: true) != nil && empty.agreement.otherCluster?.generation == 77
        )
    }

    @Test func `both sides find out that the dialler's folder is an old copy`() throws {
        let own = Self.context(1)
        let other = Self.context(2)
        let met = OpeningMark(number: 9, chance: 90)
        own.openings.opened(OpeningHistory(after: 7), met: [2: OpeningMark(number: 3, chance: 30)])
        other.openings.opened(OpeningHistory(after: 5), met: [1: met])
        var dialler = DialingHandshake(context: own, peer: NodeID(2), nonce: Array(repeating: 1, count: 32))
        var acceptor = AcceptingHandshake(context: other, nonce: Array(repeating: 2, count: 32))
        let greeting = try Self.answer(&acceptor, Self.body(dialler.greeting))
        guard case .send(let proof) = try greeting.withUnsafeBytes({ try dialler.take($0) }),
            case .proved(_, let answer, _, let facts) = try Self.body(proof).withUnsafeBytes({ try acceptor.take($0) }),
            case .proved(_, let theirs) = try Self.body(answer).withUnsafeBytes({ try dialler.take($0) })
        else {
            Issue.record("not proved")
            return
        }
        #expect(own.openings.meeting(NodeID(2), theirs) == .lacks(met))
        #expect(other.openings.meeting(NodeID(1), facts) == .otherLacks(met))
        other.openings.noted(NodeID(1), OpeningMark(number: 7, chance: 70))
        #expect(other.openings.meeting(NodeID(1), facts) == .isFine)
    }

    /// Some alterations make the hello invalid, so that it is refused at once. All others make the proof fail.
    @Test func `an altered bit in the dialler's greeting is refused`() throws {
        let greeting = Self.body(dialler.greeting)
        for bit in 0..<greeting.count * 8 {
            var dialler = dialler
            var acceptor = acceptor
            var altered = greeting
            altered[bit / 8] ^= 1 << UInt8(bit % 8)
            guard let answer = try? Self.answer(&acceptor, altered),
                case .send(let proof)? = try? answer.withUnsafeBytes({ try dialler.take($0) })
            else { continue }
            let step = try? Self.body(proof).withUnsafeBytes { try acceptor.take($0) }
            #expect(step == nil, "bit \(bit)")
        }
    }

    @Test func `an altered bit in the acceptor's greeting is refused`() throws {
        var first = acceptor
        let greeting = try Self.answer(&first, Self.body(dialler.greeting))
        for bit in 0..<greeting.count * 8 {
            var dialler = dialler
            var acceptor = first
            var altered = greeting
            altered[bit / 8] ^= 1 << UInt8(bit % 8)
            guard case .send(let proof)? = try? altered.withUnsafeBytes({ try dialler.take($0) }) else { continue }
            let step = try? Self.body(proof).withUnsafeBytes { try acceptor.take($0) }
            #expect(step == nil, "bit \(bit)")
        }
    }

    @Test mutating func `an altered bit in a proof is refused`() throws {
        let greeting = try Self.answer(&acceptor, Self.body(dialler.greeting))
        guard case .send(let frame) = try greeting.withUnsafeBytes({ try dialler.take($0) }) else { return }
        let proof = Self.body(frame)
        for bit in 0..<proof.count * 8 {
            var altered = proof
            var acceptor = acceptor
            altered[bit / 8] ^= 1 << UInt8(bit % 8)
            #expect(throws: WireError.self, "bit \(bit)") { try altered.withUnsafeBytes { try acceptor.take($0) } }
        }
        let answer = try Self.answer(&acceptor, proof)
        for bit in 0..<answer.count * 8 {
            var altered = answer
            var dialler = dialler
            altered[bit / 8] ^= 1 << UInt8(bit % 8)
            #expect(throws: WireError.self, "bit \(bit)") { try altered.withUnsafeBytes { try dialler.take($0) } }
        }
    }

    @Test func `another secret is refused on either side`() throws {
        var acceptor = AcceptingHandshake(context: Self.context(2, secret: "t"), nonce: Array(repeating: 2, count: 32))
        var dialler = dialler
        let greeting = try Self.answer(&acceptor, Self.body(dialler.greeting))
        guard case .send(let proof) = try greeting.withUnsafeBytes({ try dialler.take($0) }) else { return }
        #expect(throws: WireError("its cluster secret differs, or its handshake was altered in transit")) {
            try Self.body(proof).withUnsafeBytes { try acceptor.take($0) }
        }
    }

    /// Two nodes with different secrets send equal answers, so nothing in them is computed from the secret.
    @Test func `a stranger who dials is told nothing that comes from the secret`() throws {
        var answers: [[UInt8]] = []
        for secret in ["s", "t"] {
            var acceptor = AcceptingHandshake(context: Self.context(2, secret: secret), nonce: Array(repeating: 2, count: 32))
            answers.append(try Self.answer(&acceptor, Self.body(dialler.greeting)))
            let stranger = PeerCodec.encode(PeerProof(code: Array(repeating: 0, count: 32)))
            #expect(throws: WireError.self) { try Self.answer(&acceptor, Self.body(stranger)) }
        }
        #expect(answers[0] == answers[1])
    }

    @Test mutating func `a proof that was recorded is refused on the next connection, and by the side that gave it`() throws {
        let greeting = try Self.answer(&acceptor, Self.body(dialler.greeting))
        guard case .send(let proof) = try greeting.withUnsafeBytes({ try dialler.take($0) }) else { return }
        var next = AcceptingHandshake(context: Self.context(2), nonce: Array(repeating: 3, count: 32))
        _ = try Self.answer(&next, Self.body(dialler.greeting))
        #expect(throws: WireError.self) { try Self.answer(&next, Self.body(proof)) }
        #expect(throws: WireError.self) { try Self.body(proof).withUnsafeBytes { try dialler.take($0) } }
    }

    @Test func `without a format in common each side names both ranges`() throws {
        var acceptor = acceptor
        var dialler = dialler
        let newer = PeerCodec.encode(
            PeerHello(
                formats: FormatRange(8, 9), cluster: "c", from: NodeID(1), to: NodeID(2), nonce: Array(repeating: 1, count: 32)))
        let line = "no common protocol format: the other side supports formats 8 to 9, this side formats 1 to 7"
        guard case .refuse(let answer, let reason) = try Self.body(newer).withUnsafeBytes({ try acceptor.take($0) }) else {
            Issue.record("not refused")
            return
        }
        #expect(reason == line)
        // The answer contains this side's formats, so the other side can report the same.
        #expect(try Self.body(answer).withUnsafeBytes { try PeerCodec.decodeHello($0) }.formats == PeerHello.formats)
        let back = PeerCodec.encode(
            PeerHello(
                formats: FormatRange(8, 9), cluster: "c", from: NodeID(2), to: NodeID(1), nonce: Array(repeating: 1, count: 32)))
        #expect(throws: WireError(line)) { try Self.body(back).withUnsafeBytes { try dialler.take($0) } }
    }

    @Test func `a peer from before the last release is refused, although a format is in common`() throws {
        var acceptor = acceptor
        let older = PeerCodec.encode(
            PeerHello(
                formats: FormatRange(1, 5), cluster: "c", from: NodeID(1), to: NodeID(2), nonce: Array(repeating: 1, count: 32)))
        guard case .refuse(_, let reason) = try Self.body(older).withUnsafeBytes({ try acceptor.take($0) }) else {
            Issue.record("not refused")
            return
        }
        #expect(reason == "its version is older than 0.6.0: it knows no format after 5")
    }

    @Test func `newer formats and unknown extensions are taken when a format is in common`() throws {
        var acceptor = acceptor
        let newer = PeerCodec.encode(
            PeerHello(
                formats: FormatRange(1, 8), cluster: "c", from: NodeID(1), to: NodeID(2), nonce: Array(repeating: 1, count: 32),
                extensions: Self.facts([GreetingExtension(type: 77, value: [1, 2, 3])])))
        guard case .send = try Self.body(newer).withUnsafeBytes({ try acceptor.take($0) }) else {
            Issue.record("refused")
            return
        }
    }

    @Test func `who is not in the cluster, or looks for another node, is refused`() throws {
        for (cluster, from, to) in [("d", 1, 2), ("c", 2, 2), ("c", 1, 3)] as [(String, UInt64, UInt64)] {
            var acceptor = acceptor
            let hello = PeerCodec.encode(
                PeerHello(
                    cluster: cluster, from: NodeID(from), to: NodeID(to), nonce: Array(repeating: 1, count: 32),
                    extensions: Self.facts()))
            #expect(throws: WireError.self) { try Self.body(hello).withUnsafeBytes { try acceptor.take($0) } }
        }
    }

    /// Why each side refuses the other after a whole handshake; nil for a side that accepts.
    private static func reasons(_ dialler: PeerContext, _ acceptor: PeerContext, isCheck: Bool = false) throws -> [String?] {
        var from = DialingHandshake(
            context: dialler, peer: acceptor.own, nonce: Array(repeating: 1, count: 32), isCheck: isCheck)
        var to = AcceptingHandshake(context: acceptor, nonce: Array(repeating: 2, count: 32))
        let greeting = try answer(&to, body(from.greeting))
        guard case .send(let proof) = try greeting.withUnsafeBytes({ try from.take($0) }) else { return [] }
        let step = try body(proof).withUnsafeBytes { try to.take($0) }
        var reasons: [String?] = [nil, nil]
        var last: [UInt8] = []
        switch step {
        case .refuse(let frame, let reason):
            last = frame
            reasons[1] = reason
        case .proved(_, let frame, _, _): last = frame
        case .checked(_, let frame):
            last = frame
            reasons[1] = "checked"
        case .send: return []
        }
        do throws(WireError) {
            let step = body(last).withUnsafeBytes { bytes in Result { () throws(WireError) in try from.take(bytes) } }
            _ = try step.get()
        } catch {
            reasons[0] = error.message
        }
        return reasons
    }

    @Test(arguments: [[1], [1, 2], [1, 2, 4], [1, 2, 3, 4, 5]] as [[UInt64]])
    func `two nodes whose files name other nodes refuse each other, and each says why`(wrong: [UInt64]) throws {
        let right = Self.context(2)
        let guilty = Self.context(1, members: wrong)
        let list = wrong.map { "\($0)" }.joined(separator: ", ")
        for reasons in [try Self.reasons(guilty, right), try Self.reasons(right, guilty).reversed()] {
            #expect(reasons[0]?.contains("the cluster files of node 2 and this node (1) differ") == true)
            #expect(reasons[1]?.contains("the cluster files of node 1 and this node (2) differ") == true)
            #expect(reasons[1]?.contains("\(list), this node lists nodes 1, 2, 3;") == true, "\(reasons[1] ?? "")")
        }
    }

    @Test func `the one whose file differs from the majority's is named`() throws {
        let right = Self.context(2)
        #expect(try Self.reasons(Self.context(3), right) == [nil, nil])
        let reasons = try Self.reasons(Self.context(1, members: [1, 2, 3, 4, 5]), right)
        #expect(
            reasons[1] == "the cluster file of node 1 differs from the majority's: node 1 lists nodes 1, 2, 3, 4, 5, "
                + "this node lists nodes 1, 2, 3; copy the majority's file to node 1")
    }

    @Test func `a removed node is told so, and an empty one learns the founders`() throws {
        let member = Self.context(1)
        let removed = Self.context(2)
        let empty = Self.context(4, members: [1, 3, 4])
        let founders = Membership(voters: [1, 2, 3])
        member.openings.opened(nil, met: [:], origin: FolderOrigin(membership: founders, format: .two))
        member.agreement.noteRemoved([NodeID(2)])
        #expect(try Self.reasons(removed, member)[1] == "node 2 was removed from the cluster")
        #expect(removed.refusal(of: NodeID(1), member.facts(for: NodeID(2)), isDialled: true) != nil)
        #expect(removed.agreement.isOwnRemoved)
        empty.openings.opened(nil, met: [:], origin: FolderOrigin(isEmpty: true))
        #expect(empty.refusal(of: NodeID(1), member.facts, isDialled: true) != nil && empty.agreement.otherCluster == founders)
        #expect(!member.agreement.isOwnRemoved && !empty.agreement.isOwnRemoved)
    }

    @Test func `a check is told what a stream would be told, and no more`() throws {
        #expect(try Self.reasons(Self.context(1), Self.context(2), isCheck: true) == [nil, "checked"])
        let reasons = try Self.reasons(Self.context(1, members: [1]), Self.context(2), isCheck: true)
        #expect(reasons.allSatisfy { $0?.contains("differ") == true })
    }
}
