import BoardRules
import WireFormat

/// The options of `post --from`, which hold for each row that doesn't set them itself.
struct JobDefaults: Sendable {
    let template: NewJob

    func apply(to job: inout NewJob, from row: JSONValue) {
        // A listing has null or [] for what is not set.
        let given = (row.members ?? []).filter { !$0.value.isNull && $0.value.items?.isEmpty != true }.map(\.name)
        func take<Value>(_ field: WritableKeyPath<NewJob, Value>, unless keys: String...) {
            if !keys.contains(where: { given.contains($0) }) { job[keyPath: field] = template[keyPath: field] }
        }
        if job.details.isEmpty {
            job.details = template.details
        } else if !template.details.isEmpty, let merged = Self.merged(job.details, template.details) {
            job.details = merged.json
        }
        if template.priority != .normal || template.namesNormalPriority { take(\.priority, unless: "priority") }
        take(\.book, unless: "book")
        take(\.group, unless: "group")
        take(\.tags, unless: "tags")
        take(\.expiresAfter, unless: "expires_after_ms")
        take(\.lease, unless: "lease_ms")
        take(\.maxRun, unless: "max_run_ms")
        take(\.maxFailures, unless: "max_failures")
        take(\.maxLostClaims, unless: "max_lost_claims")
        take(\.onTrash, unless: "on_trash")
        take(\.after, unless: "after")
        take(\.afterGroup, unless: "after_group")
        take(\.afterFailed, unless: "after_failed")
        take(\.delay, unless: "delay_ms", "not_before")
        take(\.notBefore, unless: "delay_ms", "not_before")
        guard job.key != nil else { return }
        take(\.keyUntil, unless: "key_until", "key_for_ms")
        take(\.keyLasts, unless: "key_until", "key_for_ms")
        take(\.chosenConflict, unless: "on_conflict")
        take(\.maxDelay, unless: "max_delay_ms")
    }

    /// The first object, and the members of the second that it lacks. Nil unless both are objects.
    static func merged(_ first: [UInt8], _ second: [UInt8]) -> (json: [UInt8], overlaps: Bool)? {
        guard let own = JSONMember.all(in: first), let others = JSONMember.all(in: second) else { return nil }
        let names = Set(own.map(\.name))
        let added = others.filter { !names.contains($0.name) }
        var writer = JSONWriter()
        writer.beginObject()
        for member in own + added {
            writer.key(String(decoding: member.name, as: UTF8.self))
            writer.raw(member.value)
        }
        writer.endObject()
        return (writer.bytes, added.count < others.count)
    }
}
