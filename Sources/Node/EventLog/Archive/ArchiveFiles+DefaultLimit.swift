extension ArchiveFiles {
    /// The limit of its size, as far as it is known.
    package var limit: UInt64 { min(options.defaultBytes ?? .max, options.maxBytes) }

    /// Raises a default limit to at least this size, and enforces it from now on. `mayGoBack`: the cluster may return to 0.6.0,
    /// which would delete what exceeds its own default.
    package func inheritLimit(_ bytes: UInt64, mayGoBack: Bool) {
        guard let own = options.defaultBytes else { return }
        options.defaultBytes = max(own, bytes)
        let new = max(mayGoBack ? min(own, 1 << 30) : own, bytes)
        let old = exchange(&options.maxBytes, with: new)
        // Peers may still have what the lower limit has removed.
        if new > old { space.retired = 0 }
        // The start knew only the ceiling, and so couldn't tell that the limit has removed older files.
        if new < old, isFull(at: newestTime ?? 0) { space.retired = segments[0].first }
    }
}
