import Consensus

/// The owner of the folder, how often it was opened, and how far its log is known to be durable.
///
/// The file has two copies of 4 KiB, which are written alternately, so that a torn write leaves one intact. Each has:
///
///     0  magic "supr"   8  sequence   24  node          36  name's length   48     name     2560   membership
///     4  format        16  cluster    32  incarnation   40  durable         304    notes    3632   own openings
///                                                                           2032   openings of others
///                                                                           4080   digest of all before
struct Superblock: Equatable {
    static let slotBytes = Int(pageBytes)
    static let fileBytes = 2 * slotBytes
    static let maxNameBytes = 255
    /// The maximum number of openings. A larger number is damage. The limit also ensures that adding to the number can't
    /// overflow.
    static let lastIncarnation = UInt32(Int32.max)
    private static let lastSequence = UInt64(Int64.max)
    private static let magic: UInt32 = 0x7270_7573
    private static let nameOffset = 48
    private static let notesOffset = 304
    private static let metOffset = 2032
    private static let membershipOffset = 2560
    private static let historyOffset = 3632
    private static let digestOffset = slotBytes - 16

    var identity: LogIdentity
    /// Increases with each write. The copy with the higher sequence counts; its parity tells which copy it is.
    var sequence: UInt64
    /// Increases with each opening, so that frames of earlier openings that were cut off never become valid again.
    var incarnation: UInt32
    /// The last frame known to be durable when this copy was written.
    var durable: UInt64
    /// Nil only while a lost superblock is rebuilt, before its first copy is written.
    var notes: SuperblockNotes?
    /// The founders of the cluster; nil until a node has opened the folder.
    var membership: Membership?
    /// The openings of this folder, which other nodes remember; nil until it was opened.
    var history: OpeningHistory?
    /// The known openings of the peers' folders.
    var met = MetOpenings()
    /// The newest format of anything in the log. The superblock's own format is one higher, so older versions refuse the folder.
    var dataFormat = DataFormat.one

    /// Nil in format 1, where the cluster file names them.
    var founders: [UInt64]? { dataFormat > .one ? membership?.ids : nil }

    /// Whether the node may start with a cluster file that lists these nodes. In format 1 they are the founders, so they may
    /// change only while the node has not taken part, and only so that it still has to ask its peers.
    func admits(_ file: Membership, begins: Bool) -> Bool {
        guard dataFormat == .one, let membership, membership.members != file.members else { return true }
        guard let notes, notes.hardState.term == 0, notes.last.index == 0, !notes.isMember, !notes.isClusterNew else {
            return false
        }
        return (file.members.count > 1 && !begins) || !Configuration.allows(voters: membership.members.count)
    }

    var slot: Int { Int(sequence % 2) }

    func encoded() -> [UInt8] {
        guard let notes else { fatalError("a superblock without notes") }
        var slot = [UInt8](repeating: 0, count: Self.slotBytes)
        slot.withUnsafeMutableBytes { bytes in
            let name = Array(identity.cluster.utf8)
            invariant(name.count <= Self.maxNameBytes, "a cluster name of \(name.count) bytes")
            bytes.put(Self.magic, at: 0)
            bytes.put(UInt32(dataFormat.rawValue) + 1, at: 4)
            bytes.put(sequence, at: 8)
            bytes.put(BlockCodec.clusterTag(identity.cluster), at: 16)
            bytes.put(identity.node, at: 24)
            bytes.put(incarnation, at: 32)
            bytes.put(UInt32(name.count), at: 36)
            bytes.put(durable, at: 40)
            UnsafeMutableRawBufferPointer(rebasing: bytes[Self.nameOffset...]).copyBytes(from: name)
            notes.write(to: bytes, at: Self.notesOffset)
            if let membership {
                membership.write(to: bytes, at: Self.membershipOffset)
                met.write(to: bytes, at: Self.metOffset, ids: Self.membershipOffset, membership, dataFormat)
            }
            history?.write(to: bytes, at: Self.historyOffset)
            bytes.put(Hashing.digest(bytes.part(0..<Self.digestOffset)), at: Self.digestOffset)
        }
        return slot
    }

    /// The result of reading one copy in the file.
    enum Copy: Equatable {
        case whole(Superblock)
        /// The digest is valid, but this version does not know the content; the associated value describes it.
        case newer(String)
        /// The digest is valid, but the copy has format 1, which no release has written.
        case older
        case damaged
    }

    /// Accepts any bytes.
    static func read(slot bytes: UnsafeRawBufferPointer) -> Copy {
        guard bytes.count == slotBytes, bytes.integer(at: 0) == magic else { return .damaged }
        guard Hashing.digest(bytes.part(0..<digestOffset)) == bytes.digest(at: digestOffset) else { return .damaged }
        let format: UInt32 = bytes.integer(at: 4)
        guard format <= UInt32(DataFormat.newest.rawValue) + 1 else { return .newer("a superblock of format \(format)") }
        guard format != 1 else { return .older }
        guard format > 1, let dataFormat = DataFormat(rawValue: UInt16(format - 1)), var copy = decode(bytes) else {
            return .damaged
        }
        copy.dataFormat = dataFormat
        // Every byte must be as this version writes it, so that newer versions can use the bytes that are zero now.
        let isExact = copy.encoded().withUnsafeBytes { $0.elementsEqual(bytes) }
        return isExact ? .whole(copy) : .newer("a superblock with unknown fields")
    }

    private static func decode(_ bytes: UnsafeRawBufferPointer) -> Superblock? {
        guard let notes = SuperblockNotes(bytes, at: notesOffset) else { return nil }
        let count = Int(bytes.integer(at: 36, as: UInt32.self))
        guard count <= maxNameBytes else { return nil }
        guard let name = String(validating: bytes.part(nameOffset..<nameOffset + count), as: UTF8.self) else { return nil }
        var copy = Superblock(
            identity: LogIdentity(cluster: name, node: bytes.integer(at: 24)), sequence: bytes.integer(at: 8),
            incarnation: bytes.integer(at: 32), durable: bytes.integer(at: 40), notes: notes,
            membership: Membership(bytes, at: membershipOffset))
        copy.history = OpeningHistory(bytes, at: historyOffset)
        if let membership = copy.membership {
            copy.met = MetOpenings(bytes, at: metOffset, ids: membershipOffset, membership)
        }
        // A superblock is only created after the first frame is durable, and `opened` never exceeds what was durable then.
        guard copy.durable > 0, notes.opened <= copy.durable else { return nil }
        // Otherwise the next copy, which lists this opening among the earlier ones, would be invalid.
        guard notes.earlier.last.map({ $0.incarnation < copy.incarnation }) ?? true else { return nil }
        return copy.sequence <= lastSequence && copy.incarnation <= lastIncarnation ? copy : nil
    }
}
