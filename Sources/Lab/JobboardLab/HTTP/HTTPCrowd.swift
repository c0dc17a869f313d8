import BoardRules
import Foundation
import Synchronization

/// Many clients of HTTP that read events or wait for jobs. All run on one thread, since thousands of complete clients would cost
/// more than what is measured.
final class HTTPCrowd: Sendable {
    static let board = "crowd"
    /// How many may connect in one turn.
    private static let connecting = 100

    struct Reading: Sendable {
        /// Readers whose stream is open.
        var following = 0
        /// The fewest and the most events that a reader has seen.
        var events = 0...0
        var repeated = 0
        /// One, if all readers saw the same events.
        var digests: Set<UInt64> = []
        /// When each job was first given to a client.
        var claimed: [JobID: ContinuousClock.Instant] = [:]
        /// How often a client was given a job that another one had.
        var claimedTwice = 0
        /// How often a client had to connect again.
        var moves = 0
    }

    private struct State {
        var reading = Reading()
        var isOver = false
    }

    private let ports: [Int]
    private let readers: Int
    private let claims: Int
    private let position: UInt64
    private let state = Mutex(State())

    /// - Parameters:
    ///   - ports: where the nodes serve HTTP.
    ///   - position: readers begin after it.
    init(ports: [Int], readers: Int, claims: Int, after position: UInt64) {
        self.ports = ports
        self.readers = readers
        self.claims = claims
        self.position = position
    }

    var reading: Reading { state.withLock { $0.reading } }
    func end() { state.withLock { $0.isOver = true } }

    /// Runs until `end` is called.
    func run() async {
        await withCheckedContinuation { (finished: CheckedContinuation<Void, Never>) in
            Thread.detachNewThread { [self] in
                let followers = (0..<readers).map { CrowdMember(EventTalk(board: Self.board, after: position), node: $0) }
                let claimers = (0..<claims).map { CrowdMember(ClaimTalk(board: Self.board, who: "c\($0)"), node: $0) }
                while !state.withLock({ $0.isOver }) { turn(followers, claimers) }
                finished.resume()
            }
        }
    }

    private func turn(_ followers: [CrowdMember<EventTalk>], _ claimers: [CrowdMember<ClaimTalk>]) {
        connect(followers)
        connect(claimers)
        // Claims first, since their times are measured.
        let connections = claimers.map(\.connection) + followers.map(\.connection)
        var polled = connections.map { connection in
            let events = connection?.hasUnsent == true ? POLLIN | POLLOUT : POLLIN
            // `poll` ignores negative descriptors.
            return pollfd(fd: connection?.descriptor ?? -1, events: Int16(events), revents: 0)
        }
        guard poll(&polled, nfds_t(polled.count), 10) > 0 else { return note(followers, claimers, []) }
        var given: [JobID] = []
        for (offset, member) in claimers.enumerated() where polled[offset].revents != 0 {
            member.read()
            given += member.change { $0.takeJobs() }
        }
        note(followers, claimers, given)
        for (offset, member) in followers.enumerated() where polled[claimers.count + offset].revents != 0 { member.read() }
    }

    private func connect<Talk>(_ members: [CrowdMember<Talk>]) {
        var left = Self.connecting
        for (offset, member) in members.enumerated() where member.connection == nil && left > 0 {
            // Fifty clients per address, as if they ran on many machines.
            member.connectIfDue(ports, from: UInt8(2 + offset / 50 % 200))
            left -= 1
        }
    }

    private func note(_ followers: [CrowdMember<EventTalk>], _ claimers: [CrowdMember<ClaimTalk>], _ given: [JobID]) {
        let talks = followers.map(\.talk)
        let (least, most) = (talks.map(\.events).min() ?? 0, talks.map(\.events).max() ?? 0)
        state.withLock { state in
            state.reading.following = talks.count(where: \.isFollowing)
            state.reading.events = least...most
            state.reading.repeated = talks.reduce(0) { $0 + $1.repeated }
            state.reading.digests = Set(talks.map(\.digest))
            state.reading.moves = followers.reduce(0) { $0 + $1.moves } + claimers.reduce(0) { $0 + $1.moves }
            for job in given {
                if state.reading.claimed[job] == nil {
                    state.reading.claimed[job] = .now
                } else {
                    state.reading.claimedTwice += 1
                }
            }
        }
    }
}
