import Jobboard
import BoardRules

extension JobSession {
    /// An HTTP client sends only its session's token, which is all that the cluster needs.
    init(_ token: SessionToken) { self.init(number: 0, worker: "", ttl: .zero, token: token) }
}
