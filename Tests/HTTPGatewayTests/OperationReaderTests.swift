import BoardRules
import Primitives
import Testing
import WireFormat

@testable import FuzzTargets
@testable import HTTPGateway

/// The direct reader may give up on anything, but what it reads must be what the general one reads.
struct OperationReaderTests {
    private let reader = OperationReader(who: "usual", board: "usual", traceparent: "header", stepSupport: .steps)

    private func direct(_ text: [UInt8]) -> ComparableOperation? {
        try? JSONCursor.read(text) { ComparableOperation(try reader.operation(&$0, as: .operation)) }
    }

    private func general(_ text: [UInt8]) -> ComparableOperation? {
        try? ComparableOperation(reader.operation(RequestJSON(text, limits: reader.limits)))
    }

    private func shown(_ text: [UInt8]) -> Comment { "\(String(decoding: text, as: UTF8.self))" }

    @Test func `the direct reader takes every usual operation`() {
        var samples = OperationSamples(random: SplitMix64(seed: 1), oddEvery: 0)
        for _ in 0..<600 {
            let text = Array(samples.operation().utf8)
            #expect(direct(text) != nil && direct(text) == general(text), shown(text))
        }
    }

    @Test func `the direct reader knows every key of a job, however long, and no similar one`() {
        let keys = JobField.inputs.map(\.key)
        let words = Vocabulary(keys)
        func index(_ key: String) -> Int? { try? JSONCursor.read(Array("\"\(key)\"".utf8)) { try $0.word(words) } }
        for (offset, key) in keys.enumerated() {
            #expect(index(key) == offset, "\(key)")
            #expect([key + "x", "x" + key, String(key.dropLast())].allSatisfy { index($0) == nil }, "\(key)")
        }
    }

    @Test(arguments: [false, true]) func `the readers agree on odd and on mutated operations`(mutates: Bool) {
        var samples = OperationSamples(random: SplitMix64(seed: 2), oddEvery: mutates ? 0 : 12)
        var read = 0
        var refused = 0
        for _ in 0..<4000 {
            let operation = samples.operation()
            let text = mutates ? samples.mutated(operation) : Array(operation.utf8)
            guard let reading = direct(text) else {
                refused += general(text) == nil ? 1 : 0
                continue
            }
            read += 1
            #expect(reading == general(text), shown(text))
        }
        #expect(read > 100 && refused > 100)
    }

    @Test func `the readers agree on posts and on requests to finish jobs`() throws {
        var samples = OperationSamples(random: SplitMix64(seed: 3), oddEvery: 60)
        var posts = 0
        var finishes = 0
        for round in 0..<1200 {
            let post = round % 3 == 0 ? samples.job() : samples.list { $0.job() }
            var text = round % 2 == 0 ? Array(post.utf8) : samples.mutated(post)
            if let (jobs, isList) = try? reader.postDirectly(text) {
                posts += 1
                let expected = try reader.post(text)
                #expect(jobs.map(\.comparable) == expected.jobs.map(\.comparable) && isList == expected.isList, shown(text))
            }
            let finish = #"{"jobs": \#(samples.list { $0.ending() }), "who": "w"}"#
            text = round % 2 == 0 ? Array(finish.utf8) : samples.mutated(finish)
            if let (_, endings) = try? FinishRequest.readDirectly(text, reader) {
                finishes += 1
                // With a fence, the ids of follow-ups are derived.
                #expect(try endings.map(\.command) == FinishRequest.read(text, reader).1.map(\.command), shown(text))
            }
        }
        #expect(posts > 200 && finishes > 200)
    }

    @Test func `a mutated exchange is refused whole if it is no JSON, and otherwise has each good operation`() throws {
        var samples = OperationSamples(random: SplitMix64(seed: 4), oddEvery: 0)
        var accepted = 0
        for _ in 0..<2000 {
            let operations = samples.list { $0.operation() }
            let text = samples.mutated(#"{"operations":\#(operations),"board":"usual","who":"usual"}"#)
            guard let exchange = try? ExchangeRequest(text, key: nil, reader) else {
                let envelope = Schemas.exchange(of: .json(bytes: .max))
                #expect((try? RequestJSON(text, limits: reader.limits).checked(by: envelope)) == nil, shown(text))
                continue
            }
            accepted += 1
            try #require(JSONSyntax.isValid(text), shown(text))
            // It can't be read whole if one operation has half a surrogate pair.
            guard let body = try? RequestJSON(text, limits: reader.limits), body.has("who"), body.has("board") else { continue }
            let good = (body.items("operations") ?? []).compactMap { general(Array(text[$0.range])) }
                .filter { (try? $0.command.get()) != nil }
            #expect(exchange.commands.count == good.reduce(0) { $0 + max(1, $1.boards.count) }, shown(text))
        }
        #expect(accepted > 100)
    }

    @Test func `all copies of a request try their boards in one order, which follows the weights`() throws {
        func boards(_ number: Int, isRetry: Bool = false, key: String? = nil) throws -> [String?] {
            let sequence =
                #""sequence":{"session":"\#(String(repeating: "7", count: 32))","number":\#(number),"retry":\#(isRetry)},"#
            let claim = #"{"action":"claim_next","boards":[{"board":"a"},{"board":"b","weight":8},{"board":"c"}]}"#
            let text = #"{"who":"w",\#(key == nil ? sequence : "")"operations":[\#(claim)]}"#
            return try ExchangeRequest(Array(text.utf8), key: key, reader).commands.map(\.facts.board)
        }
        for number in 1...20 {
            #expect(try boards(number) == boards(number, isRetry: true))
            #expect(try boards(1, key: "k\(number)") == boards(1, key: "k\(number)"))
        }
        #expect((130...190).contains(try (1...200).count { try boards($0).first == "b" }))
    }
}
