package import Primitives

extension Job {
    /// Nil if the job has its details, or none.
    package var detailsReference: DetailsReference? {
        referencedBytes > 0 ? details.withUnsafeBytes { DetailsReference(bytes: $0) } : nil
    }

    package mutating func refer(to reference: DetailsReference) {
        details = reference.bytes
        referencedBytes = reference.length
    }

    /// Replaces the reference. `bytes`: nil if the details are lost.
    package mutating func fill(with bytes: [UInt8]?) {
        details = bytes ?? []
        referencedBytes = 0
        if bytes == nil { isPartial = true }
    }
}
