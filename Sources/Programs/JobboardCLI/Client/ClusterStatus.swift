import CommandSupport
import Consensus
import BoardRules
import Jobboard
import NodeEngine
import WireFormat

/// The status of each node of a cluster, or the reason why it is not known.
enum ClusterStatus {
    struct Report: Sendable {
        var address: String
        /// Nil when it did not answer.
        var status: NodeStatus?
        /// Why it did not answer.
        var error: JobboardError?
        /// The node's number, from its own status or from other nodes that know its address; nil if unknown.
        var node: UInt64?
        /// The digest of its boards and the entry after which it was computed; nil if that was not asked for.
        var digest: (index: UInt64, digest: UInt64)?
        /// The node can't be reached from here, but answers the leader. If it is the leader, its status was relayed.
        var isHidden = false

        var name: String { node.map { "node \($0)" } ?? address }

        /// Nil when it has answered.
        var trouble: NodeTrouble? { status == nil ? error.map { NodeTrouble($0) } ?? .unreachable : nil }

        /// The same for people.
        var troubleText: String? { trouble.map { isHidden ? ClusterStatus.hiddenText : $0.rawValue } }
    }

    static func bestInformed(_ serving: [NodeStatus]) -> NodeStatus? { NodeStatus.bestInformed(among: serving) }

    /// Leaves out the nodes that were removed or are yet to be added.
    static func ofMembers(_ reports: [Report]) -> [Report] {
        guard let members = bestInformed(serving(reports))?.memberAddresses.map(\.node), !members.isEmpty else { return reports }
        // An address that no node knows can only be a member's if one is unaccounted for.
        let lacksMember = !Set(members).isSubset(of: reports.compactMap(\.node))
        return reports.filter { $0.node.map(members.contains) ?? lacksMember }
    }

    /// The sick voters, without those that are down or being repaired, which are reported as such.
    static func sick(_ reports: [Report]) -> [HealthStatus.SickNode] {
        HealthStatus.SickNode.all(in: serving(reports), hidden: hidden(reports))
    }

    /// A line for each broken link between members that serve, unless one of them is already reported as silent.
    static func brokenLinks(_ reports: [Report]) -> [String] {
        let silent = sick(reports).filter { $0.sickness == .silent }.map(\.node)
        let members = serving(ofMembers(reports))
        return ClusterLinks(members).faults(among: members.map(\.node).filter { !silent.contains($0) })
    }

    /// A line for each voter that has no address for a member, and so can't reach it.
    static func unlisted(_ reports: [Report]) -> [String] {
        serving(reports).filter(\.isVoter).compactMap { status in
            let lacking = status.memberAddresses.filter(\.address.isEmpty).map(\.node)
            return lacking.isEmpty ? nil : "the cluster file of node \(status.node) lacks member \(lacking.asNodes)"
        }
    }

    /// What is wrong with the cluster as a whole; nil when it has a leader and a majority that serves.
    static func failure(_ reports: [Report]) -> CommandFailure? {
        let serving = serving(reports)
        guard reports.contains(where: { $0.status != nil }) else {
            if let refusal = reports.compactMap(\.error).first(where: { ExitStatus($0) == .notAllowed }) {
                return CommandFailure(refusal)
            }
            let mistake = reports.compactMap(\.error).first { $0.cause?.kind == .httpPort || $0.cause?.kind == .tls }
            return CommandFailure(.unavailable, code: "unavailable", mistake?.message ?? "no node answered")
        }
        if serving.isEmpty, let wait = reports.compactMap(\.status?.repair.awaitedStart).first {
            return CommandFailure(.unavailable, code: "no_majority", wait)
        }
        if let advice = lostQuorum(reports) { return CommandFailure(.unavailable, code: "no_majority", advice) }
        if let failure = twoClusters(reports) { return failure }
        let members = bestInformed(serving)?.members.map(\.node)
        let count = members?.count ?? reports.count
        let voters = Set(serving.map(\.node) + hidden(reports)).count { members?.contains($0) ?? true }
        guard voters > count / 2 else {
            return CommandFailure(
                .unavailable, code: "no_majority", "only \(voters) of \(count) nodes are serving; \(count / 2 + 1) are needed")
        }
        let term = serving.map(\.term).max() ?? 0
        guard serving.contains(where: { $0.role == .leader && $0.term == term }) else {
            return CommandFailure(.unavailable, code: "no_leader", "the cluster has no leader")
        }
        return nil
    }

    static func ask(_ cluster: ClusterOptions) async throws -> [Report] {
        let addresses = try cluster.addresses().addresses
        let reports = try await cluster.withClient {
            await survey(addresses, through: $0, timeout: min(cluster.timeout, .seconds(3)))
        }
        // That says nothing about the cluster's health.
        if let failure = failure(reports), failure.status == .notAllowed { throw failure }
        return reports
    }

    /// Asks the nodes at these addresses, all at once, and then any other nodes that the answers mention. Returns the reports in
    /// the order of the nodes' numbers.
    static func ask(_ addresses: [String], through client: JobboardClient, timeout: Duration) async -> [Report] {
        let first = await askAll(addresses, through: client, timeout: timeout)
        let known = Set(first.compactMap { $0.status?.node })
        var others: [UInt64: String] = [:]
        let statuses = first.compactMap(\.status)
        // A node that lags may name members that are gone.
        let informed = bestInformed(serving(first)).flatMap { $0.membership == nil ? nil : [$0] } ?? statuses
        for member in informed.flatMap(\.memberAddresses) where !known.contains(member.node) {
            if !addresses.contains(member.address), !member.address.isEmpty { others[member.node] = member.address }
        }
        let second = await askAll(others.sorted { $0.key < $1.key }.map(\.value), through: client, timeout: timeout)
        return inOrder(first + second)
    }

    /// Asks each node that answered for the digest of its boards.
    static func askDigests(_ reports: [Report], through client: JobboardClient, timeout: Duration) async -> [Report] {
        var reports = reports
        for offset in reports.indices where reports[offset].status != nil && !reports[offset].isHidden {
            do throws(JobboardError) {
                reports[offset].digest = try await client.digest(of: reports[offset].address, timeout: timeout)
            } catch {
                reports[offset].error = error
            }
        }
        return reports
    }

    static func inOrder(_ reports: [Report]) -> [Report] {
        var names: [String: UInt64] = [:]
        for member in reports.flatMap({ $0.status?.members ?? [] }) { names[member.clientAddress] = member.node }
        for node in reports.flatMap({ $0.status?.membership?.nodes ?? [] }) { names[node.clientAddress] = node.id }
        return reports.map { report in
            var named = report
            named.node = report.status?.node ?? names[report.address]
            return named
        }.sorted { ($0.node ?? .max, $0.address) < ($1.node ?? .max, $1.address) }
    }

    private static func askAll(_ addresses: [String], through client: JobboardClient, timeout: Duration) async -> [Report] {
        await withTaskGroup(of: (Int, Report).self) { group in
            for (offset, address) in addresses.enumerated() {
                group.addTask {
                    do throws(JobboardError) {
                        return (offset, Report(address: address, status: try await client.status(of: address, timeout: timeout)))
                    } catch {
                        return (offset, Report(address: address, error: error))
                    }
                }
            }
            var reports: [(Int, Report)] = []
            for await report in group { reports.append(report) }
            return reports.sorted { $0.0 < $1.0 }.map(\.1)
        }
    }

    static func table(_ reports: [Report]) -> String {
        let hasDigests = reports.contains { $0.digest != nil }
        let membership = bestInformed(serving(reports))?.membership
        var table = TextTable(
            [
                .init("NODE", .right), .init("ADDRESS"), .init("ROLE"), .init("TERM", .right), .init("COMMIT", .right),
                .init("APPLIED", .right, .optional), .init("LOG", .right, .optional), .init("STORED", .right, .optional),
                .init("DISK", .right, .optional), .init("HEADROOM"), .init("FSYNC P99", .right, .optional),
                .init("UNCLAIMED", .right, .optional), .init("CLAIMED", .right, .optional), .init("COMPLETE", .right, .optional),
                .init("TRASHED", .right, .optional), .init("CONNS", .right, .optional), .init("FILES", .right, .optional),
                .init("DAMAGE"),
            ] + (hasDigests ? [.init("DIGEST")] : []))
        for report in reports {
            let digest = report.digest.map { "\(JSONWriter.hex($0.digest)) at \($0.index)" } ?? "-"
            var cells = cells(of: report)
            // A member's own role says "follower", and a removed node is not expected to answer.
            if let role = membership?.nodes.first(where: { $0.id == report.node })?.role, role != .voter,
                role == .removed || report.status?.role == .follower
            {
                cells[2] = role.name
            }
            table.add(cells + (hasDigests ? [digest] : []))
        }
        let doFilesDiffer = Set(reports.compactMap(\.status?.security?.accessDigest)).count > 1
        let sick = (sick(reports).map(\.text) + brokenLinks(reports) + refusals(reports) + backlog(reports)).map { "\($0)\n" }
        let notes: [String] = sick + reports.compactMap(finished) + archive(reports) + reports.compactMap(security)
        return table.text + notes.joined() + (doFilesDiffer ? "the nodes' access files differ\n" : "")
            + histories(reports) + changes(reports)
            + (clocks(reports) + unlisted(reports) + [membership?.progress].compactMap(\.self)).map { "\($0)\n" }.joined()
    }

    private static func finished(_ report: Report) -> String? {
        guard let since = report.status?.finishedSince else { return nil }
        return "\(report.name): finished jobs on disk since \(RFC3339.text(since))\n"
    }

    private static func security(_ report: Report) -> String? {
        if let error = report.error, error.cause?.kind == .tls || ExitStatus(error) == .notAllowed {
            return "\(report.name): \(Console.printable(error.message))\n"
        }
        guard let status = report.status?.security else { return nil }
        let end = JobTimestamp(milliseconds: Int64(UInt32(clamping: min(status.certificateEnd, status.authorityEnd))) * 1000)
        let access = status.accessDigestText.map { "access file \($0)" } ?? "no access file"
        return "\(report.name): certificate valid until \(RFC3339.text(end).prefix(10)), \(access), "
            + "\(count(status.plainClients, "client")) and \(count(status.plainPeers, "peer")) without TLS"
            + (status.isStale ? "; a changed file can't be reloaded, see its log\n" : "\n")
    }

    /// The last changes of the leader, a line for each; the first leader is none.
    private static func changes(_ reports: [Report]) -> String {
        let changes = LeaderChanges.merged(reports.compactMap(\.status?.leaderChanges)).filter { $0.reason != .start }
        return changes.suffix(3).map { change in
            let time = RFC3339.text(JobTimestamp(milliseconds: Int64(clamping: change.at)))
            return "node \(change.leader) became leader at \(time) (reason: \(change.reason.name))\n"
        }.joined()
    }

    private static func cells(of report: Report) -> [String] {
        guard let status = report.status else {
            let trouble = report.troubleText ?? "unreachable"
            return [report.node.map { "\($0)" } ?? "-", report.address, trouble] + Array(repeating: "-", count: 15)
        }
        return [
            "\(status.node)", report.address, status.repair.awaitedStart == nil ? status.role.description : "starting",
            "\(status.term)", "\(status.commit)", "\(status.applied)",
            Figures.bytes(status.rawBytes), Figures.bytes(status.storedBytes), Figures.bytes(status.diskBytes),
            headroom(of: status),
            Figures.fixed(Double(status.syncP99Microseconds) / 1000, 2) + " ms", "\(status.unclaimed)", "\(status.claimed)",
            "\(status.complete)", "\(status.trashed)", used("connections", of: status), used("descriptors", of: status),
            damage(status.repair, status.backlog ?? BacklogStatus()),
        ]
    }

    /// The use of a budget, and its limit.
    private static func used(_ budget: String, of status: NodeStatus) -> String {
        guard let reading = status.budgets.first(where: { $0.name == budget }) else { return "-" }
        return "\(reading.used)/\(reading.limit)"
    }

    /// The present damage. Completed repairs are counted in the metrics.
    private static func damage(_ repair: RepairStatus, _ backlog: BacklogStatus) -> String {
        guard repair.awaitedStart == nil else { return "none" }
        guard !repair.hasLostQuorum else { return "data lost" }
        var words: [String] = []
        if repair.missingBlocks > 0 { words.append(count(repair.missingBlocks, "block") + " missing") }
        if repair.unobtainableBlocks > 0 { words.append("\(repair.unobtainableBlocks) of them on no other node") }
        if repair.unreadableSnapshots > 0 { words.append("can't read its new snapshots") }
        if !repair.waitsFor.isEmpty {
            words.append("waiting for node " + repair.waitsFor.map { "\($0)" }.joined(separator: " and "))
        }
        if words.isEmpty, repair.reason != nil { words.append("fetching a snapshot") }
        if case let lacking = backlog.missing &+ backlog.lost, lacking > 0 {
            words.append("details of \(count(lacking, "job")) missing")
        }
        return words.isEmpty ? "none" : words.joined(separator: ", ")
    }

    private static func count(_ number: UInt64, _ noun: String) -> String { "\(number) \(noun)\(number == 1 ? "" : "s")" }

    /// The headroom, and whether and why posts are refused.
    private static func headroom(of status: NodeStatus) -> String {
        guard status.clusterHeadroom.isShort else {
            return status.isShortOfMemory
                ? "\(status.headroom.description), memory short, read-only" : status.headroom.description
        }
        return status.headroom.isShort
            ? "\(status.headroom.description), read-only" : "\(status.headroom.description), others short, read-only"
    }

    static func json(_ report: Report) -> String {
        var writer = JSONWriter()
        writer.beginObject()
        writer.field("address", report.address)
        writer.field("reachable", report.status != nil)
        writer.field("trouble", report.trouble?.rawValue)
        if report.isHidden { writer.field("in_contact_with_leader", true) }
        writer.key("status")
        if let status = report.status {
            writer.write(status)
        } else {
            writer.null()
        }
        if let digest = report.digest {
            writer.field("state_digest", JSONWriter.hex(digest.digest))
            writer.field("state_digest_index", digest.index)
        }
        writer.field("error", report.error?.description)
        writer.endObject()
        return writer.text
    }
}
