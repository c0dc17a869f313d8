package import BoardRules

// The encoding of filters: the number of conditions, then each with its field and value. There is one encoding for each filter.

extension ByteWriter {
    package mutating func filter(_ filter: JobFilter) {
        varint(UInt64(filter.terms.count))
        for term in filter.terms {
            u8(term.field.rawValue)
            switch term {
            // No node decodes its field, so a request that got past `Request.refusal` would still do nothing.
            case .details: break
            case .state(let states): u8(states.mask)
            case .priority(let priorities): u8(priorities.mask)
            case .failures(let number), .claims(let number), .age(let number), .position(let number): varint(number)
            case .running(let number), .posted(let number), .finished(let number), .finishedAgo(let number): varint(number)
            case .board(let text), .name(let text), .namePrefix(let text), .owner(let text), .tag(let text), .failure(let text),
                .key(let text), .group(let text), .schedule(let text), .waitsFor(let text):
                string(text)
            }
        }
    }
}

extension ByteReader {
    package mutating func filter() throws(WireError) -> JobFilter {
        let count = try count(minimumSize: 2, maximum: RequestBounds.filterTerms)
        var terms: [JobFilter.Term] = []
        for _ in 0..<count { terms.append(try filterTerm()) }
        let filter = JobFilter(terms)
        guard filter.terms == terms else { throw WireError("a filter's conditions are out of order, duplicated or empty") }
        return filter
    }

    private mutating func filterTerm() throws(WireError) -> JobFilter.Term {
        let field: JobFilter.Field = try tag("field of a filter")
        return switch field {
        case .state: .state(try states())
        case .board: .board(try name())
        case .name: .name(try name())
        case .namePrefix: .namePrefix(try name())
        case .owner: .owner(try name())
        case .tag: .tag(try name())
        case .priority: .priority(try priorities())
        case .failures: .failures(atLeast: try varint())
        case .claims: .claims(atLeast: try varint())
        case .age: .age(atLeastMilliseconds: try varint())
        case .running: .running(atLeastMilliseconds: try varint())
        case .posted: .posted(withinMilliseconds: try varint())
        case .finished: .finished(withinMilliseconds: try varint())
        case .finishedAgo: .finishedAgo(atLeastMilliseconds: try varint())
        case .position: .position(atMost: try varint())
        case .failure: .failure(containing: try name())
        case .details: throw WireError("a condition about details")
        case .key: .key(try name())
        case .group: .group(try name())
        case .schedule: .schedule(try name())
        case .waitsFor: .waitsFor(try name())
        }
    }
}
