package import BoardRules

extension JSONWriter {
    /// An error as the command line prints it: the only field of an object.
    package mutating func write(_ error: JobboardError) {
        beginObject()
        key("error")
        beginObject()
        field("code", error.code.rawValue)
        field("message", error.message)
        field("outcome", error.outcome.name)
        field("owner", error.owner)
        if let fence = error.fence { field("fence", fence) }
        if let end = error.leaseUntil { field("lease_until", RFC3339.text(end)) }
        if let reason = error.reason { field("reason", reason.rawValue) }
        if let oldest = error.oldest { field("oldest", oldest) }
        endObject()
        endObject()
    }
}
