import BoardRules
public import Jobboard
import Synchronization

/// A whole cluster in this process, on virtual time. It runs the same engine and client code as a real cluster, with a network
/// and disks in memory.
///
/// ```swift
/// let cluster = JobboardTestCluster()
/// let client = cluster.makeClient()
/// try await cluster.clock.passing {
///     let job = try await client.post("resize", details: Resize(file: "cat.png", width: 320)).job
///     cluster.killLeader()
///     // The other two elect another leader, and the client finds it.
///     _ = try await client.claim(job.id, worker: "w1")
/// }
/// ```
///
/// No call is answered while the clock stands still. So make your calls within `clock.passing`, or advance the clock yourself.
/// With the same `seed`, the nodes react in the same way to the same calls at the same virtual times.
public final class JobboardTestCluster: Sendable {
    /// The clock of the nodes and the clients.
    public let clock: VirtualClock

    private let world: Mutex<TestWorld>
    /// The number of each client's network link. An entry is replaced if a later client gets the same `ObjectIdentifier`.
    private let links = Mutex<[ObjectIdentifier: Int]>([:])

    /// Starts a cluster. It elects a leader after about one virtual second.
    /// - Parameters:
    ///   - nodes: the number of nodes: 1, 3, 5 or 7.
    ///   - clock: pass one to share it with other boards or workers.
    ///   - seed: determines all random choices, such as which node starts the first election.
    public init(nodes: Int = 3, clock: VirtualClock = VirtualClock(), seed: UInt64 = 1) {
        precondition([1, 3, 5, 7].contains(nodes), "a cluster must have 1, 3, 5 or 7 nodes, not \(nodes)")
        self.clock = clock
        world = Mutex(TestWorld(nodes: nodes, seed: seed, now: clock.now.elapsed.clampedNanoseconds))
        clock.whenMoved { [weak self] now in
            self?.change { $0.run(until: now.elapsed.clampedNanoseconds) }
        }
    }

    /// Creates a client of this cluster.
    /// - Parameter board: the board that a call uses if it names none.
    public func makeClient(board: String = "default") -> JobboardClient {
        let link = world.withLock { $0.newLink() }
        let configuration = JobboardClient.Configuration(endpoints: world.withLock { $0.endpoints }, board: board)
        let client = JobboardClient(configuration, over: transport(link))
        links.withLock { $0[ObjectIdentifier(client)] = link }
        return client
    }

    /// The number of the leader, from 1; nil while there is none.
    public var leader: Int? { world.withLock { $0.leader } }

    /// Kills the leader's process, as SIGKILL would. Acknowledged writes survive: they are on the disks of a majority.
    /// - Returns: the node's number, which `start` takes; nil if there is no leader.
    @discardableResult
    public func killLeader() -> Int? {
        guard let leader else { return nil }
        kill(leader)
        return leader
    }

    /// Kills a node's process, if it is running.
    /// - Parameter node: the node's number, from 1.
    public func kill(_ node: Int) {
        change { $0.kill(node - 1) }
    }

    /// Starts a killed node again, with the contents of its disk.
    public func start(_ node: Int) {
        change { $0.start(node - 1) }
    }

    /// Cuts the network between this client and all nodes.
    public func cutOff(_ client: JobboardClient) {
        guard let link = links.withLock({ $0[ObjectIdentifier(client)] }) else { return }
        change { $0.cutLinks.insert(link) }
    }

    /// Restores the network between this client and the nodes.
    public func reconnect(_ client: JobboardClient) {
        guard let link = links.withLock({ $0[ObjectIdentifier(client)] }) else { return }
        change { $0.cutLinks.remove(link) }
    }

    /// From now on, the sleeps of workflows end as soon as they begin. Waits for signals keep their timeouts.
    public func skipSleeps() {
        change { $0.skipsSleeps = true }
    }

    /// Moves the nodes' date ahead, but not `clock`. Sleeps, timeouts, delays and leases that are due then end. Unlike with
    /// `clock.advance`, days take no longer than seconds, and running workers keep their sessions. The running nodes restart
    /// for this, and elect a leader again.
    public func skipTime(_ duration: Duration) {
        change { $0.skip(milliseconds: min(duration.clampedMilliseconds, BoardLimits().delayMilliseconds)) }
    }

    private func transport(_ link: Int) -> ClientTransport {
        ClientTransport { [self] configuration, flag in
            let number = world.withLock { world in
                world.add(on: link) { seed in
                    CallConversation(configuration, flag: flag, seed: seed)
                }
            }
            return Outbox { [self] outbox in change { $0.drain(outbox, of: number) } }
        } startWatch: { [self] machine, _, ended in
            let (stream, continuation) = AsyncThrowingStream.makeStream(of: JobEvent.self)
            let number = world.withLock { world in
                world.add(on: link) { _ in WatchConversation(machine, continuation, ended: ended) }
            }
            change { $0.startWatch(number) }
            return (JobEventSequence(stream), { [self] in change { $0.endWatch(number) } })
        }
    }

    /// Changes the world, then resumes the callers that got their answers, after the lock is released.
    private func change(_ body: (inout TestWorld) -> Void) {
        let decided = world.withLock { world in
            body(&world)
            return world.takeDecided()
        }
        for resume in decided { resume() }
    }
}
