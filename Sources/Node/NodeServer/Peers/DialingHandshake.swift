import Consensus
import PeerProtocol
import WireFormat

/// The dialling side of the handshake between nodes. Both sides send a hello; then the dialler proves that it knows the cluster
/// secret, and then the acceptor does.
///
/// Each proof covers both hellos as they were sent, so an attacker between the nodes can't alter a byte of either. The dialler
/// proves itself first, so that an unknown dialler receives nothing that was computed from the secret.
struct DialingHandshake {
    enum Step: Equatable {
        case send([UInt8])
        case proved(StreamKeys, PeerFacts)
    }

    private enum State {
        case greeted
        case proving(PeerTranscript, PeerFacts)
        case done
    }

    private let context: PeerContext
    private let peer: NodeID
    private let isCheck: Bool
    /// The hello: the first frame to send.
    let greeting: [UInt8]
    private var state = State.greeted

    /// `isCheck`: only the result of the handshake is wanted; the stream is closed afterwards.
    init(context: PeerContext, peer: NodeID, nonce: [UInt8], isCheck: Bool = false) {
        self.context = context
        self.peer = peer
        self.isCheck = isCheck
        var facts = context.facts(for: peer)
        facts.isCheck = isCheck
        greeting = PeerCodec.encode(
            PeerHello(
                formats: facts.formats, cluster: context.cluster, from: context.own, to: peer, nonce: nonce,
                extensions: facts.extensions))
    }

    /// Takes the body of the next frame that the other side sent.
    mutating func take(_ body: UnsafeRawBufferPointer) throws(WireError) -> Step {
        switch state {
        case .greeted:
            let hello = try PeerCodec.decodeHello(body)
            guard hello.cluster == context.cluster, hello.from == peer, hello.to == context.own else {
                throw WireError("node \(hello.from) of cluster \"\(hello.cluster)\" is listening at this address")
            }
            try context.openings.formats.check(hello.formats)
            let greetings = greeting.withUnsafeBytes { PeerTranscript(dialer: bodyOf(frame: $0), acceptor: body) }
            state = .proving(greetings, try PeerFacts(hello))
            return .send(PeerCodec.encode(PeerProof(code: context.secret.proof(by: .dialer, of: greetings))))
        case .proving(let greetings, let facts):
            let proof = try PeerCodec.decodeProof(body)
            guard context.secret.isValid(proof: proof.code, by: .acceptor, of: greetings) else {
                throw WireError("its cluster secret differs, or its handshake was altered in transit")
            }
            state = .done
            if let refusal = context.refusal(of: peer, facts, isDialled: true, isCheck: isCheck) { throw WireError(refusal) }
            return .proved(StreamKeys(context.secret, own: .dialer, greetings), facts)
        case .done:
            throw WireError("it sent a handshake message after the handshake")
        }
    }
}

/// The accepting side of a handshake.
struct AcceptingHandshake {
    enum Step: Equatable {
        case send([UInt8])
        /// The handshake has failed. `sending`: a last frame, from which the dialler can tell why.
        case refuse(sending: [UInt8], reason: String)
        case proved(NodeID, sending: [UInt8], StreamKeys, PeerFacts)
        /// The dialler only wanted to check that this node accepts it.
        case checked(NodeID, sending: [UInt8])
    }

    private enum State {
        case waiting
        case proving(NodeID, PeerTranscript, PeerFacts)
        case done
    }

    private let context: PeerContext
    private let nonce: [UInt8]
    private var state = State.waiting

    init(context: PeerContext, nonce: [UInt8]) {
        self.context = context
        self.nonce = nonce
    }

    /// Takes the body of the next frame that the other side sent.
    mutating func take(_ body: UnsafeRawBufferPointer) throws(WireError) -> Step {
        switch state {
        case .waiting:
            let hello = try PeerCodec.decodeHello(body)
            guard hello.cluster == context.cluster else { throw WireError("it belongs to cluster \"\(hello.cluster)\"") }
            guard hello.to == context.own else { throw WireError("it expects node \(hello.to)") }
            guard hello.from != context.own else {
                throw WireError("it also identifies as node \(hello.from): two nodes were started with the same id")
            }
            let greeting = PeerCodec.encode(
                PeerHello(
                    formats: context.openings.formats.own, cluster: context.cluster, from: context.own, to: hello.from,
                    nonce: nonce,
                    extensions: context.facts(for: hello.from).extensions))
            do {
                try context.openings.formats.check(hello.formats)
            } catch {
                state = .done
                return .refuse(sending: greeting, reason: error.message)
            }
            // Compare memberships only after the proof: a peer that is not authenticated must not be able to cause that log line.
            state = .proving(
                hello.from, greeting.withUnsafeBytes { PeerTranscript(dialer: body, acceptor: bodyOf(frame: $0)) },
                try PeerFacts(hello))
            return .send(greeting)
        case .proving(let peer, let greetings, let facts):
            let proof = try PeerCodec.decodeProof(body)
            guard context.secret.isValid(proof: proof.code, by: .dialer, of: greetings) else {
                throw WireError("its cluster secret differs, or its handshake was altered in transit")
            }
            state = .done
            let own = PeerCodec.encode(PeerProof(code: context.secret.proof(by: .acceptor, of: greetings)))
            if let refusal = context.refusal(of: peer, facts, isDialled: false) { return .refuse(sending: own, reason: refusal) }
            if facts.isCheck { return .checked(peer, sending: own) }
            return .proved(peer, sending: own, StreamKeys(context.secret, own: .acceptor, greetings), facts)
        case .done:
            throw WireError("it sent a handshake message after the handshake")
        }
    }
}

private func bodyOf(frame: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
    UnsafeRawBufferPointer(rebasing: frame.dropFirst(Framing.prefixLength))
}
