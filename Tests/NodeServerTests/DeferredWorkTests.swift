import BoardRules
import Consensus
import EventLog
import Foundation
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOEmbedded
import NodeEngine
import NodeStorage
import Testing
import WireFormat

@testable import NodeServer

@Suite struct DeferredWorkTests {
    private static let logger = Logger(label: "test")

    /// A node that answers one read per turn, on a loop whose time the test controls.
    private static func node(
        on loop: EmbeddedEventLoop, _ connections: ConnectionRegistry, folder: String,
        report: @escaping @Sendable (EngineInput) -> Void = { _ in }
    ) throws -> (EngineLoop, DiskWorker) {
        var settings = EngineSettings(cluster: "test", clientAddresses: [:])
        settings.answerBytesPerTurn = 1
        let found = try NodeRecovery.open(
            on: ScarceDisk(), node: NodeID(1), voters: [NodeID(1)], settings: settings,
            options: EventLogOptions(segmentBytes: 1 << 20, maxSpares: 0, readySpares: 0), seed: 1,
            now: Moment(monotonic: 0, wall: 1))
        guard case .whole(let recovery) = found else { throw NodeError(.failed, "an empty disk is damaged") }
        let disk = DiskWorker(
            log: recovery.log, lastIndex: 0, repairs: RepairStatus(), folder: folder, logger: logger, report: report,
            send: { _, _ in }, noted: { _, _ in }, failed: { _ in })
        let snapshots = try SnapshotWorker(
            folder: folder, settings: settings, logger: logger, report: { _ in }, send: { _, _ in })
        let backups = BackupServer(
            loop: loop, folder: folder, version: "", reserve: recovery.log.reserve, details: recovery.details.catalog,
            logger: logger,
            ask: { _ in }, reply: { _, _ in })
        let details = try DetailsWorker(recovery.details, folder: folder, cluster: 0, report: { _ in }, failed: { _ in })
        let context = PeerContext(
            cluster: "c", own: NodeID(1), membership: Membership(voters: [1]), secret: ClusterSecret("s", cluster: "c"), epoch: 1)
        let node = EngineLoop(
            loop: loop, engine: recovery.engine,
            storage: StorageWorkers(disk: disk, snapshots: snapshots, details: details, backups: backups, settings: settings),
            connections: connections, logger: logger, context: context, ended: { _ in })
        return (node, disk)
    }

    /// Tasks given to `execute` run before the loop reads its sockets, and so would a chain of turns.
    @Test func `the sockets are read between a turn and the one for what it left over`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "deferred-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let loop = EmbeddedEventLoop()
        let connections = ConnectionRegistry(loop: loop, descriptorLimit: 1024, logger: Self.logger)
        let (node, _) = try Self.node(on: loop, connections, folder: folder.path)
        let channel = EmbeddedChannel(loop: loop)
        try channel.pipeline.syncOperations.addHandler(
            ClientHandler(node: node, accepted: connections.accept(channel, on: .client), budgets: Budgets()))
        channel.pipeline.fireChannelActive()
        try channel.writeInbound(ByteBuffer(bytes: ClientCodec.encode(ClientHello(cluster: "", node: 0, leader: nil))))
        _ = try channel.readOutbound(as: ByteBuffer.self)

        var requests: [UInt8] = []
        for number in 1...UInt64(5) { ClientCodec.append(.read(.status, fresh: false), number: number, to: &requests) }
        try channel.writeInbound(ByteBuffer(bytes: requests))
        var answers = 0
        for turn in 1...5 {
            // Runs all tasks that were given to `execute`, and those that they add.
            loop.run()
            while try channel.readOutbound(as: ByteBuffer.self) != nil { answers += 1 }
            #expect(answers == turn)
            loop.advanceTime(by: .milliseconds(1))
        }
        loop.run()
        #expect(try channel.readOutbound(as: ByteBuffer.self) == nil)
        _ = try? channel.finish(acceptAlreadyClosed: true)
    }

    /// On a single node, each step follows from the sync of the one before. Synced on the loop, they would form such a chain.
    @Test func `the steps of a bulk operation are left to the disk's thread`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "deferred-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let loop = EmbeddedEventLoop()
        let connections = ConnectionRegistry(loop: loop, descriptorLimit: 1024, logger: Self.logger)
        // Only the disk's thread reports its syncs.
        let syncs = NIOLockedValueBox<[EngineInput]>([])
        var synced: LogIndex = 0
        let (node, disk) = try Self.node(on: loop, connections, folder: folder.path) { input in
            if case .persisted = input { syncs.withLockedValue { $0.append(input) } }
        }
        disk.start()
        defer { disk.stop() }
        /// Runs turns until the next sync, and tells whether the loop made it.
        func nextSyncIsOnLoop() throws -> Bool {
            let end = ContinuousClock.now + .seconds(30)
            while node.turns.engine.replica.durableIndex <= synced {
                if let sync = syncs.withLockedValue({ $0.isEmpty ? nil : $0.removeFirst() }) {
                    synced = node.turns.engine.replica.log.lastIndex
                    node.receive(sync)
                    loop.run()
                    return false
                }
                try #require(.now < end)
                node.receive(.tick)
                loop.run()
            }
            synced = node.turns.engine.replica.durableIndex
            return true
        }
        func ask(_ request: Request) throws {
            node.receive(.request(ClientReference(connection: 1, request: 1), request))
            _ = try nextSyncIsOnLoop()
        }
        func write(_ sequence: UInt64, _ command: Command) throws {
            let call = SessionCommand(session: 1, sequence: sequence, acknowledgedBelow: sequence, command: command)
            try ask(.write(call, Sending(term: node.hello.term)))
        }
        while node.hello.term == 0 { _ = try nextSyncIsOnLoop() }
        // The leader's first entry, and the one that raises the format.
        for _ in 0..<2 { _ = try nextSyncIsOnLoop() }
        node.receive(.connectionOpened(1))
        try ask(.session(local: 1, SessionToken(high: 1, low: 2), ttlMilliseconds: 60_000, resumed: false))
        try write(1, .post(board: "b", jobs: (0..<1000).map { _ in NewJob(name: "n") }))
        try write(2, .startBulk(BulkRequest(board: "b", filter: JobFilter(), action: .trash)))
        for _ in 0..<4 { #expect(try !nextSyncIsOnLoop()) }
    }
}
