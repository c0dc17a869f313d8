import Transport

/// HTTP connections that each send one request, or nothing, and never read. Closed ones are replaced, at a limited rate.
final class DeafCrowd {
    private let ports: [Int]
    private let size: Int
    private let tls: TLSDialer?
    private let requests: [[UInt8]]
    private var members: [RawConnection] = []
    private var opened = 0
    private var pace: AttackPace
    private var lookPace: AttackPace

    /// - Parameter requests: sent in turn; none for connections that stay silent.
    init(_ scene: AttackScene, ports: [Int], size: Int, perSecond: Double, requests: [[UInt8]] = []) {
        self.ports = ports
        self.size = size
        tls = requests.isEmpty ? nil : scene.tls
        self.requests = requests
        pace = AttackPace(perSecond, scene)
        lookPace = AttackPace(5, scene)
    }

    func step(_ tally: inout AttackTally) {
        guard !ports.isEmpty else { return }
        if lookPace.due() > 0 {
            for member in members {
                member.pump()
                member.look()
            }
            tally.closed += members.count { $0.isClosed }
            members.removeAll { $0.isClosed }
        }
        for _ in 0..<min(pace.due(), size - members.count) { open(&tally) }
    }

    private func open(_ tally: inout AttackTally) {
        opened += 1
        let source = UInt8(60 + opened % 11)
        guard let member = RawConnection(to: ports[opened % ports.count], from: source, receiveBuffer: 4096, tls: tls) else {
            return
        }
        tally.connections += 1
        members.append(member)
        guard !requests.isEmpty else { return }
        let request = requests[opened / ports.count % requests.count]
        member.send(request)
        tally.sent += 1
        tally.sentBytes += request.count
    }
}
