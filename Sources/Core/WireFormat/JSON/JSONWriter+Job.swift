package import BoardRules

extension JSONWriter {
    /// Writes the fields of `JobField.outputs`. `duplicate`: the job is the response to a repeated post.
    package mutating func write(_ job: Job, duplicate: Bool) {
        beginObject()
        for field in job.extras == nil ? JobField.plainOutputs : JobField.outputs {
            guard let value = field.value(of: job, duplicate: duplicate) else { continue }
            key(label: field.label)
            write(value)
        }
        endObject()
    }

    /// Writes those of `fields` that are set, in the form in which the job can be posted.
    package mutating func write(_ job: NewJob, fields: [JobField]) {
        beginObject()
        for field in fields {
            if case .hook = field.kind, let hook = job.onTrash {
                key(label: field.label)
                write(hook, fields: fields.filter { $0.key != "uuid" })
            } else if let value = field.posted?(job), value.isSet {
                key(label: field.label)
                write(value)
            }
        }
        endObject()
    }

    private mutating func write(_ value: JobField.Value) {
        switch value {
        case .text(nil), .number(nil), .time(nil), .json(nil), .book(nil): null()
        case .text(let text?): string(text)
        case .number(let value?): number(value)
        case .time(let value?): time(value)
        case .json(let json?): raw(json)
        case .flag(let flag): bool(flag)
        case .book(let book?): write(book)
        case .texts(let texts): write(texts)
        case .uuids(let ids): write(ids)
        }
    }
}

extension Job: JSONWritable {
    package static var jsonSchema: Schema { Schemas.job }
    package func writeJSON(to writer: inout JSONWriter) { writer.write(self, duplicate: false) }
}

extension JobBook: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("uuid") { $0.uuid },
        .key("name", as: .text(bytes: 0...255)) { $0.name },
    ]).named("Book")
}
