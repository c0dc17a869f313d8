import BoardRules
import Logging
import NIOCore
import Transport
import TransportTLS
import WireFormat

/// Decides what one client's connection may do. Every request passes through `answer` before it reaches the engine.
final class ClientAccess {
    private let door: ClientDoor
    private let channel: any Channel
    private let address: SocketAddress?
    /// Nil for plain text.
    var secured: Secured?
    private var caller = Caller(nil)
    private var own = Result<Principal, JobboardError>.failure(JobboardError(.unauthorized, "the access rules have changed"))
    /// Those for whom this connection, a gateway's, has made requests. Only valid tokens get in, so it is bounded.
    private var forwarded: [Caller: Principal] = [:]
    /// The open requests whose answers can't be redacted by `own` alone, by their numbers: a gateway's for restricted callers,
    /// and posts without `read`.
    private var restricted: [UInt64: (principal: Principal, command: Command?)] = [:]
    private var isCountedAsPlain = false

    private static let everyone = Principal(.unrestricted, salt: nil)

    init(_ door: ClientDoor, _ channel: any Channel) {
        self.door = door
        self.channel = channel
        address = channel.remoteAddress
    }

    /// Why all requests are refused; nil if the client is known.
    private var refusal: JobboardError? { if case .failure(let error) = own { error } else { nil } }

    var isRefused: Bool { if case .failure = own { true } else { false } }

    /// Identifies the client. Returns how long to delay its refusal, if its address has failed too often.
    func greet(_ hello: ClientHello) throws(WireError) -> TimeAmount? {
        caller = try hello.caller()
        door.review()
        own = Result { () throws(JobboardError) in try identify() }
        door.clients[ObjectIdentifier(self)] = self
        guard let refusal else {
            isCountedAsPlain = secured == nil
            if isCountedAsPlain { door.security.countPlain(.client, isOpen: true) }
            return nil
        }
        report(secured == nil && !door.security.settings.acceptsPlainClients ? .plain : .unauthorized, refusal.message)
        return caller.token == nil ? nil : door.failedLogins.add(from: ConnectionAddress(address), at: door.loop.now)
    }

    func closed() {
        door.clients[ObjectIdentifier(self)] = nil
        if isCountedAsPlain { door.security.countPlain(.client, isOpen: false) }
        isCountedAsPlain = false
    }

    /// The node whose gateway this is.
    private var certifiedNode: UInt64? { caller.token == nil ? secured?.nodes.first(where: door.security.lists) : nil }

    /// The node whose gateway this is, if it is refused because the cluster file doesn't list it.
    /// The file may have been read again since the refusal, so it is not consulted once more.
    var unlistedNode: UInt64? {
        isRefused && caller.token == nil && door.security.stillTrusts(secured) ? secured?.nodes.first : nil
    }

    private func identify() throws(JobboardError) -> Principal {
        guard secured != nil || door.security.settings.acceptsPlainClients && caller.token == nil else {
            throw JobboardError(.unauthorized, "this node requires TLS; pass --tls-ca, or configure TLS in the client")
        }
        guard let table = door.table else { return Self.everyone }
        guard let node = certifiedNode, door.security.stillTrusts(secured) else {
            return try table.principal(of: caller, now: door.now)
        }
        return Principal(Grant(principal: "the gateway of node \(node)", roles: .read), salt: nil)
    }

    /// Closes the connection if any principal that has used it has changed, which also ends its waits and watches. A gateway
    /// then repeats the requests of its other callers.
    func review() {
        let isSame = (try? identify()) == (try? own.get())
        guard !isSame || forwarded.contains(where: { (try? door.table?.principal(of: $0.key, now: door.now)) != $0.value })
        else { return }
        own = .failure(JobboardError(.unavailable, "the access rules have changed"))
        channel.close(promise: nil)
    }

    /// How a relay reaches the leader: exactly as secure and as privileged as this connection.
    var relayDialer: TLSDialer? { secured.map { _ in door.security.dialer(certifiedNode == nil ? .dialAsClient : .dialAsNode) } }

    // MARK: Requests

    /// The answer to a request that must not reach the engine. Otherwise nil, and the request is ready for it.
    func answer(_ request: inout Request, _ number: UInt64, for forwarding: Caller?) -> Response? {
        if case .cancel(let other) = request {
            restricted[other] = nil
            return nil
        }
        let principal: Principal
        do {
            principal = try self.principal(for: forwarding)
        } catch {
            return Self.refusing(request, error)
        }
        if case .read(.caller, _) = request { return .caller(principal.grant) }
        guard door.table != nil else { return nil }
        let rule = request.accessRule
        if let error = principal.grant.refusal(of: rule) {
            report(.forbidden, error.message)
            return Self.refusing(request, error)
        }
        if rule.isAdministrative { audit(request, rule, principal) }
        if let response = screenExchange(&request, for: principal) { return response }
        if !principal.grant.mayRead, case .write(let call, _) = request, call.command.mayShowOthersJobs {
            restricted[number] = (principal, call.command)
        } else if forwarding != nil, principal.grant.isRestricted {
            restricted[number] = (principal, nil)
        }
        if case .write(var call, let sending) = request {
            call.key = call.key.map(principal.salted)
            call.command.setPrincipal(principal.hash)
            request = .write(call, sending)
        }
        return nil
    }

    /// Applies the rules to each operation of an exchange. Returns its answer if none is allowed.
    private func screenExchange(_ request: inout Request, for principal: Principal) -> Response? {
        guard case .write(var call, let sending) = request, case .exchange(var operations) = call.command else { return nil }
        let refusal = principal.grant.screen(&operations)
        for operation in operations where operation.accessRule.isAdministrative {
            audit(.write(SessionCommand(operation: operation), sending), operation.accessRule, principal)
        }
        if let refusal {
            report(.forbidden, refusal.message)
            call.command = .exchange(operations)
            request = .write(call, sending)
        }
        let outcomes = operations.compactMap { operation -> Outcome? in
            guard case .refuse(var error) = operation else { return nil }
            // An earlier copy may have been applied.
            if sending.isRepeated { error.outcome = .unknown }
            return .refused(error)
        }
        return outcomes.count == operations.count ? .outcome(.exchanged(outcomes)) : nil
    }

    /// The boards within which the engine must keep an allowed write, whose board only the state knows; nil for no limit.
    func boards(confining request: Request, for forwarding: Caller?) -> [String]? {
        guard case .write(let call, _) = request, case .cancelBulk = call.command else { return nil }
        do {
            return try principal(for: forwarding).grant.boards
        } catch {
            return []
        }
    }

    /// What the client gets to see of the engine's answer.
    func visible(_ response: Response, _ number: UInt64) -> Response {
        if case .status(var status) = response {
            status.security = door.security.status
            status.budgets.append(door.reading)
            return .status(status)
        }
        // The client chooses the numbers. With a wrong one it gets no more than its own grant allows, and texts that it has sent.
        switch own {
        case .success(let principal):
            let open = restricted.isEmpty ? nil : restricted.removeValue(forKey: number)
            let grant = (open?.principal ?? principal).grant
            return grant.redacted(
                response, posted: open?.command?.facts.newJobs ?? [], operations: open?.command?.operations ?? [])
        case .failure(var error):
            error.outcome = .unknown
            return .failed(error)
        }
    }

    private func principal(for forwarding: Caller?) throws(JobboardError) -> Principal {
        guard let forwarding, door.table != nil else { return try own.get() }
        // The caller is not to blame.
        if let refusal { throw JobboardError(.unavailable, "the gateway's own access is refused: \(refusal.message)") }
        if let known = forwarded[forwarding] { return known }
        // The gateway may have seen a new token before the next periodic review.
        door.review()
        guard let table = door.table else { return try own.get() }
        if let error = try own.get().grant.refusal(of: AccessRule("act as a gateway", .read, .cluster)) {
            report(.forbidden, error.message)
            throw error
        }
        do throws(JobboardError) {
            guard secured != nil else { throw JobboardError(.unauthorized, "a gateway must use TLS") }
            let principal = try table.principal(of: forwarding, now: door.now)
            forwarded[forwarding] = principal
            return principal
        } catch {
            report(.unauthorized, error.message)
            throw error
        }
    }

    private static func refusing(_ request: Request, _ refusal: JobboardError) -> Response {
        var error = refusal
        // An earlier copy may have been applied.
        if case .write(_, let sending) = request, sending.isRepeated { error.outcome = .unknown }
        return .failed(error)
    }

    // MARK: Logs

    func report(_ kind: SecurityStatus.Refusal, _ reason: String) {
        door.security.refused(kind)
        door.strangers.warning(
            .client, "access refused", [LogKey.address: "\(address?.text ?? "?")", LogKey.reason: "\(reason)"])
    }

    private func audit(_ request: Request, _ rule: AccessRule, _ principal: Principal) {
        // One line for a backup, not one for each piece.
        if case .read(.backup(let step), _) = request {
            guard case .start = step else { return }
        }
        // No node accepts this copy; the client will send another to the leader.
        if case .write(_, let sending) = request, sending.term == 0 { return }
        var metadata: Logger.Metadata = [
            LogKey.principal: "\(principal.name)", LogKey.action: "\(rule.action)", LogKey.address: "\(address?.text ?? "?")",
        ]
        if case .board(let board) = rule.scope { metadata[LogKey.board] = "\(board)" }
        for case (let key, let value?) in request.auditedSubject { metadata[key] = "\(value)" }
        door.logger.notice("administrative request", metadata: metadata)
    }
}

extension Command {
    /// Whether its answer may have jobs that the caller does not hold.
    fileprivate var mayShowOthersJobs: Bool {
        switch self {
        case .post, .exchange, .workflow(.signal), .workflow(.send): true
        default: false
        }
    }
}
