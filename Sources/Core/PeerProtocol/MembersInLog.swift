package import Consensus

/// What a node's log says about the cluster's members.
package enum MembersInLog: Sendable, Equatable {
    /// It has no configuration.
    case founders
    case logged(LoggedConfigurations)
    /// A missing block may hold a configuration.
    case unknown

    package init(_ logged: LoggedConfigurations) { self = logged.latest.index == 0 ? .founders : .logged(logged) }

    package var logged: LoggedConfigurations? { if case .logged(let logged) = self { logged } else { nil } }
}
