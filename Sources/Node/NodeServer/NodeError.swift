package import Consensus

/// Why a node did not start or had to stop, in one line for people.
package struct NodeError: Error, Sendable, CustomStringConvertible {
    package enum Code: Sendable, Equatable {
        /// The operator's mistake, such as a port that is in use or the data folder of another node.
        case usage
        /// A fault, such as a failed disk or a broken invariant.
        case failed
    }

    package var code: Code
    package var description: String

    static func removed(_ node: some CustomStringConvertible) -> NodeError {
        NodeError(.usage, "node \(node) was removed from the cluster; its data folder is no longer needed")
    }

    package static func tooOld(_ what: String, _ format: DataFormat) -> NodeError {
        NodeError(
            .usage,
            "\(what) has format \(format), but this version serves only formats \(DataFormat.oldestServed) and "
                + "\(DataFormat.newest); \(DataFormat.waysOn)")
    }

    package init(_ code: Code, _ description: String) {
        self.code = code
        self.description = description
    }
}
