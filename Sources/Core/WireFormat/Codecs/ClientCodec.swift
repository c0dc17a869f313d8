/// The encoding of client connections: first a `ClientHello` in each direction, then requests from the client and responses
/// from the node.
///
/// The `append` functions write whole frames, including the length; the `decode` functions take a frame's body. The caller must
/// keep a body within `Framing.maximumClientFrame`, or the other side closes the connection.
package enum ClientCodec {
    /// The first bytes of a hello's body: "JBCL".
    private static let magic: [UInt8] = [0x4a, 0x42, 0x43, 0x4c]

    /// The whole frame of a hello.
    package static func encode(_ hello: ClientHello) -> [UInt8] {
        var writer = ByteWriter()
        let frame = writer.beginFrame()
        writer.raw(magic)
        writer.formats(hello.formats)
        writer.string(hello.cluster)
        writer.varint(hello.node)
        writer.bool(hello.leader != nil)
        if let leader = hello.leader { writer.string(leader) }
        writer.varint(hello.term)
        writer.extensions(hello.extensions)
        writer.endFrame(frame)
        return writer.bytes
    }

    /// Reads a hello's body. Its layout is the same in all formats.
    package static func decodeHello(_ body: UnsafeRawBufferPointer) throws(WireError) -> ClientHello {
        var reader = ByteReader(body)
        guard body.count >= magic.count, try reader.raw(magic.count) == magic else {
            throw WireError("this is not a jobboard client or node")
        }
        let formats = try reader.formats()
        let cluster = try reader.string()
        let node = try reader.varint()
        let leader = try reader.bool() ? reader.string() : nil
        let term = try reader.varint()
        let hello = ClientHello(
            formats: formats, cluster: cluster, node: node, leader: leader, term: term, extensions: try reader.extensions())
        try reader.finish()
        return hello
    }
}
