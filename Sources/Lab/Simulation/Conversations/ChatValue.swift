/// What simulated chats send and emit: a JSON array of numbers, by which the checks recognize it.
enum ChatValue {
    static func json(_ numbers: some Sequence<UInt64>) -> [UInt8] {
        Array("[\(numbers.map { String($0) }.joined(separator: ","))]".utf8)
    }

    static func numbers(in json: [UInt8]) -> [UInt64] {
        json.split { !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
            .compactMap { UInt64(String(decoding: $0, as: UTF8.self)) }
    }
}
