package import BoardRules

extension JSONWriter {
    /// Writes the fields of `JobField.outputs`. `duplicate`: the job is the response to a repeated post.
    package mutating func write(_ job: Job, duplicate: Bool = false) {
        beginObject()
        for field in job.extras == nil ? JobField.plainOutputs : JobField.outputs {
            guard let value = field.value(of: job, duplicate: duplicate) else { continue }
            key(label: field.label)
            write(value)
        }
        endObject()
    }

    mutating func write(_ value: JobField.Value) {
        switch value {
        case .text(nil), .number(nil), .time(nil), .json(nil), .book(nil): null()
        case .text(let text?): string(text)
        case .number(let value?): number(value)
        case .time(let value?): time(value)
        case .json(let json?): raw(json)
        case .flag(let flag): bool(flag)
        case .book(let book?):
            beginObject()
            field("uuid", book.uuid.description)
            field("name", book.name)
            endObject()
        case .texts(let texts):
            beginArray()
            for text in texts { string(text) }
            endArray()
        case .uuids(let ids):
            beginArray()
            for id in ids { string(id.description) }
            endArray()
        }
    }
}
