import BoardRules

extension JSONWriter {
    /// The members of an object; the limits only if there are any.
    package mutating func fields(of grant: Grant) {
        strings("roles", grant.roles.names)
        if let boards = grant.boards { strings("boards", boards) }
        if let prefix = grant.whoPrefix { field("who_prefix", prefix) }
    }

    mutating func write(_ status: SecurityStatus) {
        beginObject()
        field("certificate_expires", JobTimestamp(milliseconds: Int64(UInt32(clamping: status.certificateEnd)) * 1000))
        field("authority_expires", JobTimestamp(milliseconds: Int64(UInt32(clamping: status.authorityEnd)) * 1000))
        field("access_digest", status.accessDigestText)
        field("reload_failed", status.isStale)
        field("plain_clients", status.plainClients)
        field("plain_peers", status.plainPeers)
        key("refused")
        beginObject()
        for refusal in SecurityStatus.Refusal.allCases { field(refusal.rawValue, status.refusals[refusal]) }
        endObject()
        endObject()
    }

    private mutating func strings(_ name: String, _ values: [String]) {
        key(name)
        beginArray()
        for value in values { string(value) }
        endArray()
    }
}
