extension EventJournal {
    /// The limit of its size, as far as it is known.
    package var limit: UInt64 { options.defaultBytes ?? options.maxBytes }

    /// Raises a default limit to at least this size, and enforces it from now on.
    package func inheritLimit(_ bytes: UInt64) {
        guard let own = options.defaultBytes else { return }
        // Peers may still have what the lower limit has removed.
        if bytes > own { space.retired = 0 }
        options.defaultBytes = max(own, bytes)
        options.maxBytes = max(own, bytes)
    }
}
