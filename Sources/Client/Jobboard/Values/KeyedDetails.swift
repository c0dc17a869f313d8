/// Details that give their job its key, unless `NewJob` is given another.
///
/// ```swift
/// struct Sync: Codable, KeyedDetails {
///     var customer: Int
///     var jobKey: String? { "sync:\(customer)" }
/// }
/// ```
public protocol KeyedDetails: Encodable {
    /// Nil or empty for no key.
    var jobKey: String? { get }
}
