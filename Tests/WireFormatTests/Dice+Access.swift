import WireFormat

extension Dice {
    mutating func grant() -> Grant {
        Grant(
            principal: maybe { $0.text() }, roles: AccessRoles(rawValue: UInt8(below(16))),
            boards: maybe { $0.list { $0.text() } },
            whoPrefix: maybe { $0.text() })
    }

    mutating func security() -> SecurityStatus {
        var status = SecurityStatus()
        status.certificateEnd = number()
        status.authorityEnd = number()
        status.accessDigest = number()
        status.plainClients = number()
        status.plainPeers = number()
        status.isStale = coin()
        for refusal in SecurityStatus.Refusal.allCases { status.refusals[refusal] = number() }
        return status
    }
}
