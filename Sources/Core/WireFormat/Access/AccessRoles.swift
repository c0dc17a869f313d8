/// What a principal may do. `admin` includes the other roles.
package struct AccessRoles: OptionSet, Sendable, Hashable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    package static let read = AccessRoles(rawValue: 1)
    package static let post = AccessRoles(rawValue: 2)
    package static let work = AccessRoles(rawValue: 4)
    package static let admin = AccessRoles(rawValue: 8)
    package static let all: AccessRoles = [.read, .post, .work, .admin]

    /// In the order of the bits.
    private static let allNames = ["read", "post", "work", "admin"]

    package init?(name: String) {
        guard let bit = Self.allNames.firstIndex(of: name) else { return nil }
        rawValue = 1 << bit
    }

    package var names: [String] { Self.allNames.indices.filter { rawValue >> $0 & 1 == 1 }.map { Self.allNames[$0] } }
}
