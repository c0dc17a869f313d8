import Consensus

/// The beginning of an archive file:
///
///     0  magic "evts"   4  format, 1   8  cluster   16  first position   24  time of the first event
///     32  first position and   40  size of the file whose events precede these; 0 if there is a gap or no such file
///     48  digest of the 48 bytes before
struct ArchiveSegmentHeader: Equatable {
    static let byteCount = 64
    private static let magic: UInt32 = 0x7374_7665
    private static let format: UInt32 = 1
    private static let digestOffset = 48

    /// Why a file can't be used.
    enum Refusal: Error, Equatable {
        case damaged
        /// A newer version of jobboard wrote it.
        case newer
        case otherCluster
    }

    /// The file before this one, as it was when this one was begun.
    struct Former: Equatable {
        var first: UInt64
        var bytes: UInt64
    }

    /// The position of the first event.
    var first: UInt64
    /// The time of the first event, in milliseconds since the Unix epoch.
    var time: UInt64
    var former: Former?

    init(first: UInt64, time: UInt64, former: Former?) {
        self.first = first
        self.time = time
        self.former = former
    }

    /// Reads the header of the file whose name has this position.
    init(_ bytes: [UInt8], first: UInt64, cluster: UInt64) throws(Refusal) {
        let (magic, format): (UInt32, UInt32) = bytes.withUnsafeBytes {
            $0.count < 8 ? (0, 0) : ($0.integer(at: 0), $0.integer(at: 4))
        }
        guard magic == Self.magic else { throw .damaged }
        guard format <= Self.format else { throw .newer }
        guard bytes.count == Self.byteCount else { throw .damaged }
        let (owner, time, former, size): (UInt64, UInt64, UInt64, UInt64) = bytes.withUnsafeBytes {
            ($0.integer(at: 8), $0.integer(at: 24), $0.integer(at: 32), $0.integer(at: 40))
        }
        self.init(first: first, time: time, former: former > 0 ? Former(first: former, bytes: size) : nil)
        guard bytes == encoded(cluster: owner), time <= ArchiveOptions.latestTime else { throw .damaged }
        guard owner == cluster else { throw .otherCluster }
    }

    func encoded(cluster: UInt64) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: Self.byteCount)
        bytes.withUnsafeMutableBytes { bytes in
            bytes.put(Self.magic, at: 0)
            bytes.put(Self.format, at: 4)
            bytes.put(cluster, at: 8)
            bytes.put(first, at: 16)
            bytes.put(time, at: 24)
            bytes.put(former?.first ?? 0, at: 32)
            bytes.put(former?.bytes ?? 0, at: 40)
            bytes.put(Hashing.digest(bytes.part(0..<Self.digestOffset)), at: Self.digestOffset)
        }
        return bytes
    }
}
