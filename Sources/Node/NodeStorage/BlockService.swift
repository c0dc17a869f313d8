package import Consensus
package import EventLog
package import NodeEngine
package import PeerProtocol
import WireFormat

/// Answers peers' requests for single blocks of a node's log, and stores blocks that they send. Runs on the log's thread.
package enum BlockService {
    /// The answer to a request for a block; nil if the request is about something else.
    package static func answer(_ question: Transfer, from log: EventLog) throws(EventLogError) -> Transfer? {
        let (index, digest): (LogIndex, Digest)
        switch question {
        case .askBlock(let asked, let name), .askCorruptBlock(let asked, let name):
            index = asked
            digest = name
        default: return nil
        }
        if let entry = try log.block(index: index, digest: digest) {
            return .block(index: index, digest: digest, bytes: entry.block)
        }
        if case .askCorruptBlock = question {
            return .corruptBlock(
                index: index, digest: digest, corruptCopy(of: MissingBlock(index: index, digest: digest), in: log))
        }
        return .noBlock(index: index, digest: digest, neverHad: log.neverHad(index: index, digest: digest))
    }

    private static func corruptCopy(of block: MissingBlock, in log: EventLog) -> BlockCopy? {
        log.corruptCopy(
            of: block, maxBytes: Budget.corruptCopyBytes.limit, searchBytes: Budget.corruptSearchBytes.limit)
    }

    /// The work of reconstructing a block from the peers' corrupt copies and the log's own.
    package static func combination(
        of block: MissingBlock, _ copies: [BlockCopy], with log: EventLog, candidates: Int
    ) -> BlockCombination {
        let own = corruptCopy(of: block, in: log)
        return BlockCombination(
            block, cluster: log.cluster, copies: copies + (own.map { [$0] } ?? []), candidates: candidates,
            hashBytes: Budget.combinedHashBytes.limit)
    }

    /// The result of storing a block that a peer sent.
    package enum Taking: Sendable, Equatable {
        case taken
        /// The block is not missing, or it is invalid.
        case notWanted
        /// The disk is full, or descriptors or memory are short. The block is requested again later.
        case lacksSpace
    }

    /// Stores a block that a peer sent, if it is missing.
    package static func take(_ block: [UInt8], into log: EventLog) throws(EventLogError) -> Taking {
        guard let entry = try? BlockCodec.parse(block, cluster: log.cluster) else { return .notWanted }
        do {
            return try log.repair(with: [entry]).isEmpty ? .notWanted : .taken
        } catch {
            guard log.isRetriableNoSpace(error) || error.code == .transient else { throw error }
            return .lacksSpace
        }
    }

    /// The engine's input that lists the blocks missing now.
    package static func missing(in log: EventLog) -> EngineInput {
        .blocksMissing(log.missing?.wanted ?? [])
    }
}
