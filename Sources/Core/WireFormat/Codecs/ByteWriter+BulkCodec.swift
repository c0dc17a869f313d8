package import BoardRules

// The encoding of bulk operations: in commands, in answers and in snapshots.

/// The actions of bulk operations.
private enum ActionTag: UInt8 {
    case restore = 1
    case retry = 2
    case trash = 3
    case purge = 4
    case set = 5
}

extension StepReset {
    /// The step that it names.
    var step: String? { if case .fromStep(let name) = self { name } else { nil } }
}

extension ByteWriter {
    mutating func changes(_ changes: JobChanges) {
        varint(
            flag(changes.priority != nil, 0) | flag(changes.notBefore != nil, 1) | flag(changes.tags != nil, 2)
                | flag(changes.failureLimit != nil, 3))
        if let priority = changes.priority { u8(priority.rawValue) }
        if let moment = changes.notBefore { timestamp(moment) }
        if let tags = changes.tags { self.tags(tags) }
        if let most = changes.failureLimit { varint(UInt64(most)) }
    }

    mutating func bulkRequest(_ want: BulkRequest) {
        varint(
            flag(want.maxJobs != nil, 0) | flag(want.perSecond != nil, 1) | flag(want.worker != nil, 2)
                | flag(want.reason != nil, 3) | flag(want.action == .cancel, 4) | flag(want.includesDependants, 5))
        string(want.board)
        filter(want.filter)
        action(want.action)
        if let most = want.maxJobs { varint(most) }
        if let rate = want.perSecond { varint(UInt64(rate)) }
        if let worker = want.worker { string(worker) }
        if let reason = want.reason { string(reason) }
    }

    private mutating func action(_ action: BulkAction) {
        switch action {
        case .restore: u8(ActionTag.restore.rawValue)
        case .retry: u8(ActionTag.retry.rawValue)
        // A flag tells them apart, since earlier clients skip unknown flags, but fail on an unknown action.
        case .trash, .cancel: u8(ActionTag.trash.rawValue)
        case .purge: u8(ActionTag.purge.rawValue)
        case .set(let changes):
            u8(ActionTag.set.rawValue)
            self.changes(changes)
        }
    }

    package mutating func bulkOperation(_ operation: BulkOperation) {
        varint(flag(operation.endedOn != nil, 0) | flag(!operation.lostRanges.isEmpty, 1))
        varint(operation.id)
        bulkRequest(operation.request)
        timestamp(operation.startedOn)
        u8(operation.state.rawValue)
        if let end = operation.endedOn { timestamp(end) }
        varint(UInt64(operation.expected))
        varint(UInt64(operation.examined))
        varint(UInt64(operation.changed))
        varint(UInt64(operation.skipped))
        varint(operation.cursor)
        timestamp(operation.resumesOn)
    }

    /// The operation that ends an answer.
    mutating func answered(_ operation: BulkOperation) {
        bulkOperation(operation)
        lostRanges(operation.lostRanges)
    }

    mutating func bulkOperations(_ operations: [BulkOperation]) {
        varint(UInt64(operations.count))
        for operation in operations { bulkOperation(operation) }
        for operation in operations { lostRanges(operation.lostRanges) }
    }

    mutating func bulkPreview(_ want: BulkRequest, from cursor: BulkPreview.Cursor?) {
        let step = want.reset?.step
        varint(flag(cursor != nil, 0) | flag(want.reset == .keepSteps, 1) | flag(want.reset == .afresh, 2) | flag(step != nil, 3))
        bulkRequest(want)
        if let cursor { self.cursor(cursor) }
        if let step { string(step) }
    }

    mutating func bulkPreview(_ preview: BulkPreview) {
        varint(flag(preview.cursor != nil, 0) | flag(!preview.lostRanges.isEmpty, 1) | flag(!preview.notices.isEmpty, 2))
        varint(UInt64(preview.examined))
        varint(UInt64(preview.expected))
        varint(UInt64(preview.matched))
        varint(UInt64(preview.skipped))
        varint(preview.position)
        if let cursor = preview.cursor { self.cursor(cursor) }
        jobs(preview.sample)
        lostRanges(preview.lostRanges)
        guard !preview.notices.isEmpty else { return }
        notices(preview.notices.warnings)
        notices(preview.notices.refusals)
    }

    private mutating func notices(_ notices: [BulkNotice]) {
        varint(UInt64(notices.count))
        for notice in notices {
            jobID(notice.job)
            string(notice.kind)
            string(notice.text)
            varint(UInt64(notice.more))
        }
    }

    private mutating func cursor(_ cursor: BulkPreview.Cursor) {
        varint(cursor.after)
        varint(cursor.last)
    }
}

extension ByteReader {
    /// The size of the smallest operation in bytes: flags, an id, a request of at least 5, times, a state and five numbers.
    private static let smallestOperation = 15

    mutating func changes() throws(WireError) -> JobChanges {
        let flags = try flags(known: 0b1111)
        var changes = JobChanges()
        if flags.has(0) { changes.priority = try priority() }
        if flags.has(1) { changes.notBefore = try timestamp() }
        if flags.has(2) { changes.tags = try tags() }
        if flags.has(3) { changes.failureLimit = try varint32() }
        return changes
    }

    mutating func bulkRequest() throws(WireError) -> BulkRequest {
        let flags = try flags(known: 0b11_1111)
        var want = BulkRequest(board: try name(), filter: try filter(), action: try action())
        guard !flags.has(4) || want.action == .trash else { throw WireError("a bulk operation with two actions") }
        if flags.has(4) { want.action = .cancel }
        want.includesDependants = flags.has(5)
        if flags.has(0) { want.maxJobs = try varint() }
        if flags.has(1) { want.perSecond = try varint32() }
        if flags.has(2) { want.worker = try name() }
        if flags.has(3) { want.reason = try string(maximum: RequestBounds.failureBytes) }
        return want
    }

    private mutating func action() throws(WireError) -> BulkAction {
        let tag: ActionTag = try tag("bulk action")
        return switch tag {
        case .restore: .restore
        case .retry: .retry
        case .trash: .trash
        case .purge: .purge
        case .set: .set(try changes())
        }
    }

    package mutating func bulkOperation() throws(WireError) -> BulkOperation { try flaggedOperation().operation }

    mutating func answeredOperation() throws(WireError) -> BulkOperation {
        var read = try flaggedOperation()
        if read.hasLosses { read.operation.lostRanges = try lostRanges() }
        return read.operation
    }

    /// The flag for losses is not among the known ones, so that only answers can have it.
    private mutating func flaggedOperation() throws(WireError) -> (operation: BulkOperation, hasLosses: Bool) {
        let flags = try flags(known: 0b1)
        let id = try varint()
        let request = try bulkRequest()
        let startedOn = try timestamp()
        let state: BulkOperation.State = try tag("state of a bulk operation")
        let end = try flags.has(0) ? timestamp() : nil
        var operation = BulkOperation(id: id, request, startedOn: startedOn, expected: try number())
        operation.state = state
        operation.endedOn = end
        operation.examined = try number()
        operation.changed = try number()
        operation.skipped = try number()
        operation.cursor = try varint()
        operation.resumesOn = try timestamp()
        return (operation, flags.has(1))
    }

    mutating func bulkOperations() throws(WireError) -> [BulkOperation] {
        var read: [(operation: BulkOperation, hasLosses: Bool)] = []
        for _ in 0..<(try count(minimumSize: Self.smallestOperation, maximum: AnswerBounds.bulkOperations)) {
            read.append(try flaggedOperation())
        }
        for offset in read.indices where read[offset].hasLosses { read[offset].operation.lostRanges = try lostRanges() }
        return read.map(\.operation)
    }

    mutating func bulkPreviewQuery() throws(WireError) -> Query {
        let flags = try flags(known: 0b1111)
        guard (1...3).count(where: { flags.has($0) }) <= 1 else { throw WireError("a preview with two resets") }
        var want = try bulkRequest()
        let cursor = try flags.has(0) ? cursor() : nil
        if flags.has(1) { want.reset = .keepSteps }
        if flags.has(2) { want.reset = .afresh }
        if flags.has(3) { want.reset = .fromStep(try name()) }
        return .bulkPreview(want, from: cursor)
    }

    mutating func bulkPreview() throws(WireError) -> BulkPreview {
        let flags = try flags(known: 0b111)
        let examined = try number()
        let expected = try number()
        let matched = try number()
        let skipped = try number()
        let position = try varint()
        let cursor = try flags.has(0) ? cursor() : nil
        var preview = BulkPreview(
            examined: examined, expected: expected, matched: matched, skipped: skipped, sample: try jobs(), cursor: cursor,
            position: position)
        if flags.has(1) { preview.lostRanges = try lostRanges() }
        guard flags.has(2) else { return preview }
        preview.notices.warnings = try notices()
        preview.notices.refusals = try notices()
        guard !preview.notices.isEmpty else { throw WireError("a field for no notices") }
        return preview
    }

    private mutating func notices() throws(WireError) -> [BulkNotice] {
        try (0..<count(minimumSize: 1, maximum: AnswerBounds.bulkNotices)).map { _ throws(WireError) in
            BulkNotice(job: try jobID(), kind: try string(), text: try string(), more: Int(try varint32()))
        }
    }

    private mutating func cursor() throws(WireError) -> BulkPreview.Cursor {
        BulkPreview.Cursor(after: try varint(), last: try varint())
    }
}
