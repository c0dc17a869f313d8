/// One job's details with their reference.
package struct LargeDetails: Sendable, Equatable {
    package let reference: DetailsReference
    /// Shorter than the reference's length only if they were asked for as they are stored, which is compressed.
    package let bytes: [UInt8]

    package init(key: UInt64, bytes: [UInt8]) {
        reference = DetailsReference(key: key, details: bytes)
        self.bytes = bytes
    }

    /// Precondition: the bytes were checked against the reference.
    package init(_ reference: DetailsReference, checked bytes: [UInt8]) {
        self.reference = reference
        self.bytes = bytes
    }

    package var key: UInt64 { reference.key }
}
