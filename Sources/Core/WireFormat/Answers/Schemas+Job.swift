import BoardRules

/// The schemas of jobs, derived from the table of fields.
extension Schemas {
    package static let newJob = Schema.named("NewJob", .object(JobField.inputs.map(posted)))
    package static let job = Schema.named("Job", .object(JobField.outputs.map(returned)))

    private static let hook = Schema.named("TrashHook", .object(JobField.hookInputs.map(posted)))

    private static let keyEnd = Schema.pattern(
        "^(claimed|ended|[0-9]{4}-[0-9]{2}-[0-9]{2}[Tt][0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]+)?([Zz]|[+-][0-9]{2}:[0-9]{2}))$",
        example: "claimed", rule: { "claimed, ended, or \(RFC3339.requirement(for: $0))" }, check: { KeyEnd(text: $0) != nil })

    private static func posted(_ field: JobField) -> Schema.Field {
        var value = schema(of: field.kind)
        if case .bounded(let range) = field.kind { value = .number(range) }
        return field.isRequired ? .required(field.key, value, field.note) : .optional(field.key, value, field.note)
    }

    private static func returned(_ field: JobField) -> Schema.Field {
        let value = schema(of: field.kind)
        return switch field.output {
        case .always: .required(field.key, value, field.note)
        case .nullable, .unlessGone: .required(field.key, .nullable(value), field.note)
        case .ifSet, .inExtras, .ifTrue, .ifDuplicate, nil: .optional(field.key, value, field.note)
        }
    }

    private static func schema(of kind: JobField.Kind) -> Schema {
        switch kind {
        case .uuid: uuid
        case .uuids: .array(uuid, count: 0...limits.postJobs)
        case .board: board
        case .name: name
        case .text: anyText
        case .state: state
        case .priority: priority
        case .json: json
        case .book: JobBook.jsonSchema
        case .time: moment
        case .keyEnd: keyEnd
        case .keyConflict: .word(KeyConflict.allCases.map(\.name))
        case .tags: tags
        case .group: group
        case .failedDependency: .word(FailedDependency.allCases.map(\.name))
        case .flag: .bool
        case .hook: hook
        case .object(let schema): schema
        case .number, .bounded: anyNumber
        }
    }
}
