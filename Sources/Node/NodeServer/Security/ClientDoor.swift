import Consensus
import Logging
import NIOCore
import NodeEngine
import Transport
import WireFormat

/// What the connections of a client port with TLS share. It closes those whose access has changed.
///
/// `@unchecked`: used on `loop` only.
final class ClientDoor: @unchecked Sendable {
    let security: NodeSecurity
    let loop: any EventLoop
    let logger: Logger
    let strangers: StrangerLog
    private(set) var table: AccessTable?
    /// The time of the last review, in milliseconds since 1970.
    private(set) var now: Int64
    var failedLogins = FailedLogins<ConnectionAddress>()
    var clients: [ObjectIdentifier: ClientAccess] = [:]
    private var identity: AnyObject
    private var nextExpiry: Int64
    /// Gets the hashes of the principals that can log in, whenever those may have changed.
    private let announce: (Set<UInt64>?) -> Void

    init(_ security: NodeSecurity, on loop: any EventLoop, logger: Logger, announce: @escaping (Set<UInt64>?) -> Void) {
        self.announce = announce
        self.security = security
        self.loop = loop
        self.logger = logger
        strangers = StrangerLog(logger: logger)
        table = security.files.table
        identity = security.files.identity
        now = Int64(EngineLoop.now().wall)
        nextExpiry = 0
        loop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(100)) { [weak self] task in
            guard let self else { return task.cancel() }
            review()
        }
    }

    func review() {
        now = Int64(EngineLoop.now().wall)
        let newTable = security.files.table
        let newIdentity = security.files.identity
        guard newTable !== table || newIdentity !== identity || now >= nextExpiry else { return }
        table = newTable
        identity = newIdentity
        nextExpiry = newTable?.nextExpiry(after: now) ?? .max
        announce(table?.principals(at: now))
        for client in clients.values { client.review() }
    }

    var reading: BudgetReading {
        BudgetReading(
            name: Budget.failedLogins.name, used: UInt64(failedLogins.most(at: loop.now)),
            limit: UInt64(Budget.failedLogins.limit),
            refused: failedLogins.delayed)
    }
}
