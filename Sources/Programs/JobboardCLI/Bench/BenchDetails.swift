/// The details of the jobs that `bench` posts: JSON objects that compress about as well as ordinary text. They differ, since
/// the log would fold the copies of a single text into one. The load programs in `Benchmarks/Loads` make the same texts.
struct BenchDetails: Sendable {
    private let texts: [[UInt8]]

    /// 4,096 texts of this size, or as many as fit into 16 MiB.
    init(bytes: Int) {
        var number: UInt32 = 2_463_534_242
        texts = (0..<min(4096, (16 << 20) / bytes)).map { _ in
            var text = Array("{\"text\":\"".utf8)
            while text.count < bytes - 2 {
                // Xorshift (Marsaglia 2003): the same texts in every run.
                number ^= number << 13
                number ^= number >> 17
                number ^= number << 5
                text += Self.words[Int(number % UInt32(Self.words.count))].utf8
            }
            return text.prefix(bytes - 2) + Array("\"}".utf8)
        }
    }

    /// The text for any number.
    subscript(number: UInt64) -> [UInt8] { texts[Int(number % UInt64(texts.count))] }

    private static let words = [
        "width ", "height ", "resize ", "customer ", "invoice ", "4711 ", "1920 ", "bucket/", "upload-", "retry ", "eu-west ",
        "png ", "thumbnail ", "urgent ", "0815 ", "batch ",
    ]
}
