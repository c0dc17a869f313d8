import Testing

@testable import BoardRules
@testable import BoardState

/// What the plain model keeps although no rule about jobs depends on it: tags, progress, trace context and entities.
extension Model {
    mutating func register(_ entity: NewEntity, _ key: SessionKey) -> Bool {
        guard let session = sessions[key] else { return false }
        let others = entities[session, default: []].filter { $0.kind != entity.kind || $0.name != entity.name }
        guard others.count < limits.sessionEntities else { return false }
        entities[session] = others + [entity]
        return true
    }

    func compareAttributes(with machine: BoardMachine) {
        for item in items {
            guard let job = machine.job(item.new.id, on: item.board) else {
                Issue.record("job \(item.new.id) is missing")
                continue
            }
            #expect(job.tags == (item.tags ?? item.new.tags) && job.traceparent == item.new.traceparent)
            let reports = item.state == .complete ? [] : item.progress
            let present = reports.last { item.state == .claimed && $0.fence == item.fence }
            #expect(job.progress == present?.json)
            #expect(job.lastProgress == reports.last { $0.fence != present?.fence }?.json)
        }
        let listed = machine.entities(on: nil, after: 0, limit: 1000).entities
        #expect(listed.count == sessions.values.reduce(0) { $0 + entities[$1, default: []].count })
        for entity in listed { #expect(entities[entity.session, default: []].contains(entity.content)) }
    }
}
