/// A registered worker. It is gone with its session.
public struct Entity: Sendable, Equatable {
    /// What the worker says of itself.
    public let content: NewEntity
    /// The number of its session.
    public let session: UInt64
    /// The name under which the session was opened.
    public let worker: String
    /// When it was registered.
    public let registeredOn: JobTimestamp

    package init(_ content: NewEntity, session: UInt64, worker: String, registeredOn: JobTimestamp) {
        self.content = content
        self.session = session
        self.worker = worker
        self.registeredOn = registeredOn
    }
}

/// A worker that announces itself under its session, so that people see who is there.
public struct NewEntity: Sendable, Equatable {
    /// What kind of worker it is, such as `worker`.
    public var kind: String
    /// Its name. A session has one entity of each kind and name: registering it again replaces it.
    public var name: String
    /// The board that it works on; nil for any.
    public var board: String?
    /// Whatever else people should know, as JSON text; empty for nothing.
    public var details: [UInt8]

    /// Describes a worker.
    /// - Parameter details: JSON text of at most 4 KiB; empty for nothing.
    public init(kind: String, name: String, board: String? = nil, details: [UInt8] = []) {
        self.kind = kind
        self.name = name
        self.board = board
        self.details = details
    }
}

extension NewEntity {
    /// The length of its texts.
    package var textBytes: Int { kind.utf8.count + name.utf8.count + (board?.utf8.count ?? 0) + details.count }
}
