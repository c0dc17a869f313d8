import BoardRules
import Foundation
import Synchronization

/// Many clients of HTTP that read events or wait for jobs. Each kind shares one thread, since thousands of complete clients would
/// cost more than what is measured. The claims have their own, so that their times don't include the work of the readers.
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
        async let following: Void = onThread { [self] in
            let members = (0..<readers).map { CrowdMember(EventTalk(board: Self.board, after: position), node: $0) }
            while !isOver {
                for member in ready(members) { member.read() }
                note(members)
            }
        }
        await onThread { [self] in
            let members = (0..<claims).map { CrowdMember(ClaimTalk(board: Self.board, who: "c\($0)"), node: $0) }
            while !isOver {
                for member in ready(members) {
                    member.read()
                    note(given: member.change { $0.takeJobs() })
                }
            }
        }
        await following
    }

    private var isOver: Bool { state.withLock { $0.isOver } }

    private func onThread(_ work: @escaping @Sendable () -> Void) async {
        await withCheckedContinuation { finished in
            Thread.detachNewThread {
                work()
                finished.resume()
            }
        }
    }

    /// Connects members, and waits a moment for some that have something to read or send.
    private func ready<Talk>(_ members: [CrowdMember<Talk>]) -> [CrowdMember<Talk>] {
        connect(members)
        let moves = members.reduce(0) { $0 + $1.takeMoves() }
        state.withLock { $0.reading.moves += moves }
        var polled = members.map { member in
            let events = member.connection?.hasUnsent == true ? POLLIN | POLLOUT : POLLIN
            // `poll` ignores negative descriptors.
            return pollfd(fd: member.connection?.descriptor ?? -1, events: Int16(events), revents: 0)
        }
        guard poll(&polled, nfds_t(polled.count), 100) > 0 else { return [] }
        return members.indices.filter { polled[$0].revents != 0 }.map { members[$0] }
    }

    private func connect<Talk>(_ members: [CrowdMember<Talk>]) {
        var left = Self.connecting
        for (offset, member) in members.enumerated() where member.connection == nil && left > 0 {
            // Fifty clients per address, as if they ran on many machines.
            member.connectIfDue(ports, from: UInt8(2 + offset / 50 % 200))
            left -= 1
        }
    }

    private func note(_ followers: [CrowdMember<EventTalk>]) {
        let events = followers.map(\.talk.events)
        let following = followers.count(where: \.talk.isFollowing)
        let digests = Set(followers.map(\.talk.digest))
        let repeated = followers.reduce(0) { $0 + $1.talk.repeated }
        state.withLock { state in
            state.reading.events = (events.min() ?? 0)...(events.max() ?? 0)
            state.reading.following = following
            state.reading.repeated = repeated
            state.reading.digests = digests
        }
    }

    private func note(given: [JobID]) {
        let now = ContinuousClock.now
        state.withLock { state in
            for job in given {
                if state.reading.claimed[job] == nil { state.reading.claimed[job] = now } else { state.reading.claimedTwice += 1 }
            }
        }
    }
}
