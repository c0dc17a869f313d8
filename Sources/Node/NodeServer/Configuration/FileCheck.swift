import Consensus
import EventLog
import Glibc
import NIOConcurrencyHelpers
package import NIOCore
import NIOPosix
import NodeStorage
import PeerProtocol
import Transport
import WireFormat

/// Checks a cluster file against a node's data folder and the running nodes, without changing either: the folder is only read,
/// and peers only complete a handshake.
package struct FileCheck: Sendable {
    /// The result of one check.
    package struct Finding: Sendable {
        package enum Verdict: Sendable {
            case right
            /// No fault was found, but the check is incomplete.
            case unknown
            case wrong
        }

        package var verdict: Verdict
        package var line: String
    }

    private let configuration: ClusterConfiguration
    private let own: ClusterConfiguration.Node
    private let context: PeerContext
    private let network: NodeNetwork
    /// The voters of the newest configuration that the folder or a peer has.
    private let newest = NIOLockedValueBox<(index: LogIndex, voters: [NodeID])>((0, []))

    /// Throws if the file itself is invalid for this node.
    package init(configuration: ClusterConfiguration, node: UInt64) throws(ConfigurationError) {
        own = try configuration.node(node)
        network = try NodeNetwork(configuration, own: own)
        context = try PeerContext(configuration, own: own)
        self.configuration = configuration
    }

    package var security: NodeSecurity? { context.security }

    /// Checks that the node could listen here, and that its peers could reach it. Finds only what is wrong.
    /// - Parameter isRunning: the node itself has its ports.
    package func machine(isRunning: Bool) -> [Finding] {
        var faults = network.unreachable.map { [$0] } ?? []
        do {
            try ThisMachine.checkAddress(of: own)
            let ports = [("peer_port", own.peerPort), ("client_port", own.clientPort), ("http_port", own.httpPort)]
            for case (let key, let port?) in ports where !isRunning {
                guard let trouble = ThisMachine.trouble(listeningAt: network.peerAddress.with(port: port)) else { continue }
                faults.append("port \(port) on \(own.listenHost) (\(key) of node \(own.id)): \(trouble)")
            }
        } catch {
            faults.append(error.description)
        }
        return faults.map { Finding(verdict: .wrong, line: $0) }
    }

    /// Checks the data folder, which may be that of a running node.
    package func folder(_ path: String) -> Finding {
        let identity = LogIdentity(cluster: configuration.cluster, node: own.id)
        context.openings.opened(nil, met: [:], origin: FolderOrigin(isEmpty: true))
        do {
            let disk = try PosixDisk(path: path, access: .reader)
            try RestoreMarker.refuse(on: disk)
            let origin = EventLog.origin(on: disk)
            // In format 1, the peers are to judge the file, not the folder.
            var presented = origin
            if origin.format == .one { presented.membership = nil }
            context.openings.opened(EventLog.history(on: disk), met: [:], origin: presented)
            // Not wrong, since the node may run as another user than this check.
            let note = Self.denial(toWrite: path, for: path).map { ", but can't be written: \($0)" } ?? ""
            switch try EventLog.owner(on: disk) {
            case nil: return Finding(verdict: .unknown, line: "data folder \(path): has no log yet\(note)")
            case (let owner, let membership)?:
                guard owner == identity else {
                    return Finding(verdict: .wrong, line: "data folder \(path): belongs to \(owner), not to \(identity)")
                }
                if let marker = try StopMarker.find(on: disk) {
                    return Finding(verdict: .wrong, line: marker.text(node: own.id, folder: path))
                }
                guard let membership, try !EventLog.admits(context.membership, on: disk) else {
                    return Finding(verdict: .right, line: "data folder \(path): belongs to \(identity)\(note)")
                }
                return Finding(
                    verdict: .wrong,
                    line:
                        "data folder \(path): belongs to a cluster of \(membership.words), but the cluster file lists "
                        + "\(context.membership.words); use the cluster file of the other nodes, or another data folder"
                )
            }
        } catch let error as DiskError where error.reason == .notFound {
            var parent = path
            while access(parent, F_OK) != 0, parent != FileTrouble.parent(of: parent) { parent = FileTrouble.parent(of: parent) }
            if let denial = Self.denial(toWrite: parent, for: path) {
                return Finding(
                    verdict: .wrong, line: "data folder \(path): does not exist, and this user can't create it: \(denial)")
            }
            return Finding(verdict: .unknown, line: "data folder \(path): does not exist yet; `serve` will create it")
        } catch {
            return Finding(verdict: .wrong, line: "data folder \(path): \(error)")
        }
    }

    private static func denial(toWrite path: String, for folder: String) -> String? {
        access(path, W_OK) == 0 ? nil : FileTrouble.text(errno, at: path, ownFolder: folder)
    }

    /// A note if the folder is empty and the file could not start a new cluster. To be called after `folder`.
    package func founding() -> [Finding] {
        let origin = context.openings.origin
        guard origin.isEmpty, origin.format == .one else { return [] }
        do {
            _ = try configuration.founders()
            return []
        } catch {
            return [Finding(verdict: .unknown, line: "\(error); this node can only join a running cluster")]
        }
    }

    /// Checks every other node, in the order of the file. The verdict is `unknown` for those that don't answer in time.
    package func peers(within time: TimeAmount = .seconds(3)) async -> [Finding] {
        var findings: [Finding] = []
        for peer in configuration.nodes where peer.id != own.id { findings.append(await ask(peer, within: time)) }
        return findings
    }

    /// Finds voters that the file lacks. To be called after `peers`.
    package func voters(folder path: String) -> [Finding] {
        if let disk = try? PosixDisk(path: path, access: .reader), let found = FolderMembers.configuration(on: disk) {
            note(found.voters + found.oldVoters, at: found.index)
        }
        let lacking = Set(newest.withLockedValue { $0.voters }.map(\.rawValue)).subtracting(configuration.nodes.map(\.id))
        guard !lacking.isEmpty else { return [] }
        return [Finding(verdict: .wrong, line: "the cluster file lacks voting \(lacking.sorted().asNodes); use the current file")]
    }

    private func note(_ voters: [NodeID], at index: LogIndex) {
        newest.withLockedValue { if index > $0.index, !voters.isEmpty { $0 = (index, voters) } }
    }

    /// Whether the folder is empty, and a node in the file already belongs to a cluster that the file's nodes did not found.
    package func findsRunningCluster(folder path: String) async -> Bool {
        _ = folder(path)
        guard context.openings.origin.isEmpty else { return false }
        await askAllPeers(within: .seconds(1))
        return context.agreement.otherCluster != nil
    }

    /// Refuses a data folder whose format is too old to be served, unless the cluster has gone on without this node.
    package static func refuseOldFormat(in path: String, configuration: ClusterConfiguration, node: UInt64) async throws {
        // Opening a folder that has one of the other faults explains that fault.
        guard let disk = try? PosixDisk(path: path, access: .reader), let old = OldFormat(on: disk),
            old.belongs(to: LogIdentity(cluster: configuration.cluster, node: node)),
            (try? RestoreMarker.refuse(on: disk)) != nil, (try? StopMarker.find(on: disk)) == nil
        else { return }
        let check = try FileCheck(configuration: configuration, node: node)
        _ = check.folder(path)
        await check.askAllPeers(within: .seconds(3))
        // A node that catches up raises its folder first, and may have restarted together with its peers.
        let presumed = old.isFolderRaised && configuration.nodes.count > 1 ? DataFormat.oldestServed : old.format
        if check.context.openings.formats.committedByPeers ?? presumed < .oldestServed {
            throw NodeError.tooOld("data folder \(path)", old.format)
        }
    }

    private func askAllPeers(within time: TimeAmount) async {
        await withDiscardingTaskGroup { group in
            for peer in configuration.nodes where peer.id != own.id { group.addTask { _ = await ask(peer, within: time) } }
        }
    }

    private func ask(_ peer: ClusterConfiguration.Node, within time: TimeAmount) async -> Finding {
        let name = "node \(peer.id) at \(peer.host):\(peer.peerPort)"
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let answer = loop.makePromise(of: String?.self)
        let context = context.dialling
        let id = NodeID(peer.id)
        let match = NIOLockedValueBox("")
        let late = loop.scheduleTask(in: time) { answer.fail(ChannelError.connectTimeout(time)) }
        ClientBootstrap(group: loop)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try context.security?.dialer(to: peer.id)?.secure(channel, peer.host)
                    let handshake = DialingHandshake(context: context, peer: id, nonce: PeerContext.nonce(), isCheck: true)
                    try channel.pipeline.syncOperations.addHandler(
                        CheckHandler(handshake, answer) { facts in
                            // A peer that knows its cluster's founders names those, not the nodes in its file.
                            match.withLockedValue { $0 = facts.knowsFounders ? "lists this node" : "lists the same nodes" }
                            context.openings.formats.met(id, facts)
                            if let nodeHistory = facts.nodeHistory { note(nodeHistory.voters, at: nodeHistory.latest) }
                            guard case .lacks = context.openings.meeting(id, facts) else { return nil }
                            return
                                "has seen a newer state of this data folder, so the folder is an old copy; a node started "
                                + "on it waits until all its peers have restored the missing data"
                        })
                }
            }
            .connect(toHost: peer.host, port: peer.peerPort, within: time, on: loop).cascadeFailure(to: answer)
        defer { late.cancel() }
        do {
            guard let refusal = try await answer.futureResult.get() else {
                let proof = context.security?.settings.dials == true ? "accepts our certificate" : "has the same secret"
                return Finding(verdict: .right, line: "\(name): \(proof) and \(match.withLockedValue { $0 })")
            }
            let note = configuration.secret?.invisiblePart.map { "; \($0)" } ?? ""
            return Finding(verdict: .wrong, line: "\(name): \(refusal)\(note)")
        } catch {
            let reason = NameResolver.isFailing(peer.host) ? "can't resolve its name" : "no response"
            return Finding(verdict: .unknown, line: "\(name): \(reason)")
        }
    }
}

/// Completes the handshake and closes the connection.
private final class CheckHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private var handshake: DialingHandshake
    private var input = StreamInput()
    private let answer: EventLoopPromise<String?>
    /// Judges the facts in the peer's hello: returns what is wrong, or nil.
    private let judge: (PeerFacts) -> String?
    private var isOver = false

    init(_ handshake: DialingHandshake, _ answer: EventLoopPromise<String?>, judge: @escaping (PeerFacts) -> String?) {
        self.handshake = handshake
        self.answer = answer
        self.judge = judge
    }

    func channelActive(context: ChannelHandlerContext) {
        write(handshake.greeting, context)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        input.append(&bytes)
        do throws(WireError) {
            while !isOver, let body = try input.nextGreeting() {
                let step = try body.withUnsafeReadableBytes { bytes throws(WireError) in try handshake.take(bytes) }
                switch step {
                case .send(let proof): write(proof, context)
                case .proved(_, let facts): end(judge(facts), context)
                }
            }
        } catch {
            end(error.message, context)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        end("it rejected this node: the secret, TLS settings, cluster name or node ids differ; see its log for details", context)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if let failure = error as? TLSFailure { return end(failure.description, context) }
        context.close(promise: nil)
    }

    private func end(_ refusal: String?, _ context: ChannelHandlerContext) {
        guard !isOver else { return }
        isOver = true
        answer.succeed(refusal)
        context.close(promise: nil)
    }

    private func write(_ frame: [UInt8], _ context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(context.channel.allocator.buffer(bytes: frame)), promise: nil)
    }
}
