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
        (status.certificateEnd, status.authorityEnd, status.accessDigest) = (number(), number(), number())
        (status.plainClients, status.plainPeers, status.isStale) = (number(), number(), coin())
        for refusal in SecurityStatus.Refusal.allCases { status.refusals[refusal] = number() }
        return status
    }
}
