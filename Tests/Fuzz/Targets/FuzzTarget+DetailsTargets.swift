extension FuzzTarget {
    /// A details file, unchanged.
    static let details = FuzzTarget("details") { DetailsReading.check($0) }

    /// Corrects the checksums of its header, its records and its index.
    static let detailsSealed = FuzzTarget("details-sealed") { DetailsReading.check(DetailsMaker.sealed($0)) }
}
