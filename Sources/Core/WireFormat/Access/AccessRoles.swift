/// What a principal may do. `admin` includes the other roles.
package struct AccessRoles: OptionSet, Sendable, Hashable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    package static let read = AccessRoles(rawValue: 1)
    package static let post = AccessRoles(rawValue: 2)
    package static let work = AccessRoles(rawValue: 4)
    package static let admin = AccessRoles(rawValue: 8)
    /// 0.2.0 refuses an access file with one of these two.
    package static let cancel = AccessRoles(rawValue: 16)
    package static let schedule = AccessRoles(rawValue: 32)
    /// 0.3.0 refuses an access file with this one.
    package static let signal = AccessRoles(rawValue: 64)
    package static let all: AccessRoles = [.read, .post, .work, .admin, .cancel, .schedule, .signal]

    /// In the order of the bits.
    private static let allNames = ["read", "post", "work", "admin", "cancel", "schedule", "signal"]

    package init?(name: String) {
        guard let bit = Self.allNames.firstIndex(of: name) else { return nil }
        rawValue = 1 << bit
    }

    package var names: [String] { Self.allNames.indices.filter { rawValue >> $0 & 1 == 1 }.map { Self.allNames[$0] } }
}
