// An ordinary release build compiles this module too, and allows no testable import.
#if DEBUG || FUZZING
    import BoardRules
    import WireFormat

    @testable import HTTPGateway
#endif

extension FuzzTarget {
    #if DEBUG || FUZZING
        static let httpBodies = [
            FuzzTarget("http-bodies") { text in
                let reader = OperationReader(who: "usual", board: "usual", traceparent: "header", stepSupport: .steps)
                compareReaders(of: text, reader)
                if (try? ExchangeRequest(text, key: nil, reader)) != nil {
                    // An operation that nests too deep is refused alone, and its syntax is not checked.
                    let brackets = text.count { $0 == UInt8(ascii: "[") || $0 == UInt8(ascii: "{") }
                    hold(brackets > reader.limits.jsonDepth || JSONSyntax.isValid(text), "an exchange is not valid JSON")
                }
            }
        ]

        /// The direct reader may give up on anything, but what it reads must be what the general one reads.
        private static func compareReaders(of text: [UInt8], _ reader: OperationReader) {
            if let direct = try? JSONCursor.read(text, { try reader.operation(&$0, as: .operation) }) {
                let general = try? reader.operation(RequestJSON(text, limits: reader.limits))
                hold(ComparableOperation(direct) == general.map(ComparableOperation.init), "an operation is read in two ways")
            }
            if let direct = try? reader.postDirectly(text) {
                let general = try? reader.post(text)
                let hasEqualJobs = direct.jobs.map(\.comparable) == general?.jobs.map(\.comparable)
                hold(hasEqualJobs && direct.isList == general?.isList, "a post is read in two ways")
            }
            if let (_, direct) = try? FinishRequest.readDirectly(text, reader) {
                let general = try? FinishRequest.read(text, reader).1
                hold(direct.map(\.command) == general?.map(\.command), "a request to finish jobs is read in two ways")
            }
        }
    #else
        static let httpBodies: [FuzzTarget] = []
    #endif
}
