/// The facts about a private key that can be kept without keeping any of the key.
enum PrivateKey: Equatable {
    case known(PublicHalf)
    case encrypted
    /// A key of an elliptic curve that was stored without its public point.
    case withoutPoint
    case otherAlgorithm

    /// Reads the fields of a key in PKCS #8 (RFC 5958), PKCS #1 (RFC 8017 §A.1.2) or SEC 1 (RFC 5915).
    ///
    /// DER has no label, so the form is inferred from the fields. `nil`: they are not the fields of a key.
    init?(fields: DERReader) {
        guard
            let key = Self.readEncrypted(fields) ?? Self.readPKCS8(fields) ?? Self.readRSA(fields)
                ?? Self.readSEC1(fields)
        else { return nil }
        self = key
    }

    var publicHalf: PublicHalf? { if case .known(let half) = self { half } else { nil } }

    private static func readEncrypted(_ fields: DERReader) -> PrivateKey? {
        var fields = fields
        return PublicHalf.Algorithm(taking: &fields) != nil && fields.take(.octets) != nil ? .encrypted : nil
    }

    private static func readPKCS8(_ fields: DERReader) -> PrivateKey? {
        var fields = fields
        guard fields.take(.integer) != nil, let algorithm = PublicHalf.Algorithm(taking: &fields),
            var key = fields.enter(.octets)
        else { return nil }
        switch algorithm {
        case .rsa: return key.enter(.sequence).flatMap(readRSA)
        case .ed25519: return key.take(.octets).flatMap(PublicHalf.init(ed25519Seed:)).map(known)
        case .other: return .otherAlgorithm
        case .ellipticCurve:
            let inner = key.enter(.sequence).flatMap(readSEC1)
            // The second version of PKCS #8 may have the point after its attributes.
            _ = fields.take(.nested0)
            guard inner == .withoutPoint, let bits = fields.take(.plain1) else { return inner }
            return PublicHalf(pointBits: bits).map(known)
        }
    }

    private static func readRSA(_ fields: DERReader) -> PrivateKey? {
        var fields = fields
        guard fields.take(.integer) != nil, let modulus = fields.take(.integer),
            (0..<7).allSatisfy({ _ in fields.take(.integer) != nil })
        else { return nil }
        return .known(PublicHalf(modulus: modulus))
    }

    private static func readSEC1(_ fields: DERReader) -> PrivateKey? {
        var fields = fields
        guard fields.take(.integer)?.equals([1]) == true, fields.take(.octets) != nil else { return nil }
        _ = fields.take(.nested0)
        guard var point = fields.enter(.nested1) else { return .withoutPoint }
        return point.take(.bits).flatMap(PublicHalf.init(pointBits:)).map(known)
    }
}
