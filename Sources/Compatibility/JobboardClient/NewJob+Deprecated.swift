#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif
public import BoardRules
import Jobboard

extension NewJob {
    /// A job whose details are given as JSON text.
    @available(*, deprecated, message: "use 'init(_:detailsJSON:)', then set 'id' and 'priority'")
    public init(id: JobID = .random(), name: String, details: [UInt8] = [], priority: JobPriority = .normal) {
        self.init(name, detailsJSON: details)
        self.id = id
        self.priority = priority
    }

    /// A job whose details are encoded as JSON.
    /// - Throws: `EncodingError`.
    @available(*, deprecated, message: "use 'init(_:details:id:priority:)'")
    public init(id: JobID = .random(), name: String, encoding details: some Encodable, priority: JobPriority = .normal) throws {
        self.init(name, detailsJSON: Array(try JSONEncoder().encode(details)))
        self.id = id
        self.priority = priority
    }

    /// The job can't be claimed for this long after the post.
    @available(*, deprecated, message: "use 'delay', which is a Duration")
    public var delayMilliseconds: UInt64? {
        get { self.BoardRules::delayMilliseconds }
        set { self.BoardRules::delayMilliseconds = newValue }
    }

    /// The job is trashed if it is still unclaimed this long after the post.
    @available(*, deprecated, message: "use 'expiresAfter', which is a Duration")
    public var expiresAfterMilliseconds: UInt64? {
        get { self.BoardRules::expiresAfterMilliseconds }
        set { self.BoardRules::expiresAfterMilliseconds = newValue }
    }

    /// The lease of claims that don't ask for one.
    @available(*, deprecated, message: "use 'lease', which is a Duration")
    public var leaseMilliseconds: UInt32? {
        get { self.BoardRules::leaseMilliseconds }
        set { self.BoardRules::leaseMilliseconds = newValue }
    }

    /// The job is trashed after this many failures.
    @available(*, deprecated, message: "import Jobboard, where this is an Int")
    @_disfavoredOverload
    public var maxFailures: UInt32? {
        get { failureLimit }
        set { failureLimit = newValue }
    }
}
