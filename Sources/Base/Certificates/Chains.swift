/// The chains that the certificates of one value form, and which of them the value's use depends on.
///
/// A value with leaves or a private key is an identity, and needs each of their chains. A value of authorities alone is
/// a list of whom to trust, and is of use as long as one chain is.
struct Chains {
    /// The certificates that a name, and perhaps a key's ID, stands for.
    private struct Group: Hashable {
        enum Key: Hashable {
            case any, unnamed
            case named([UInt8])
        }

        var name: [UInt8]
        var key: Key
    }

    /// The maximum number of issuers that are followed from a tip. The bound ends cycles, and keeps the work linear.
    private static let maxDepth = 16

    private let certificates: [X509Certificate]
    /// For each certificate, the numbers of the groups that it is in, and of those that hold its issuers.
    private let memberships: [[Int]]
    private let issuers: [[Int]]
    private let groupCount: Int
    private let tips: [Int]
    private let needsEveryTip: Bool
    /// The certificates of servers and clients.
    let leaves: [X509Certificate]

    init(_ material: KeyMaterial) {
        let all = material.certificates
        var numbers: [Group: Int] = [:]
        func number(_ name: [UInt8], _ key: Group.Key) -> Int {
            let group = Group(name: name, key: key)
            if let known = numbers[group] { return known }
            numbers[group] = numbers.count
            return numbers.count - 1
        }
        let memberships: [[Int]] = all.map {
            guard $0.isAuthority != false else { return [] }
            return [number($0.subject, .any), number($0.subject, $0.keyID.map(Group.Key.named) ?? .unnamed)]
        }
        issuers = all.map {
            guard !$0.isSelfSigned else { return [] }
            guard let id = $0.issuerKeyID else { return [number($0.issuer, .any)] }
            return [number($0.issuer, .named(id)), number($0.issuer, .unnamed)]
        }
        let issuing = Set(issuers.joined())
        let lowest = all.indices.filter { !memberships[$0].contains(where: issuing.contains) }
        let halves = Set(material.keys.compactMap(\.publicHalf))
        let leaves = lowest.filter { all[$0].isForEndEntity }
        let used = leaves + all.indices.filter { all[$0].publicHalf.map(halves.contains) == true }
        tips = [used, lowest].first { !$0.isEmpty } ?? Array(all.indices)
        needsEveryTip = !leaves.isEmpty || !material.keys.isEmpty
        certificates = all
        self.memberships = memberships
        groupCount = numbers.count
        self.leaves = leaves.map { all[$0] }
    }

    /// The value's score, where a chain has the lowest score of its certificates and takes the best of several issuers.
    /// `nil`: there is no certificate.
    func score(by own: (X509Certificate) -> Int64) -> Int64? {
        var scores = certificates.map(own)
        for _ in 0..<Self.maxDepth {
            var best = [Int64?](repeating: nil, count: groupCount)
            for (score, groups) in zip(scores, memberships) {
                for group in groups { best[group] = max(score, best[group] ?? .min) }
            }
            let next = zip(scores, issuers).map { score, groups in
                min(score, groups.compactMap { best[$0] }.max() ?? .max)
            }
            if next == scores { break }
            scores = next
        }
        let ofTips = tips.map { scores[$0] }
        return needsEveryTip ? ofTips.min() : ofTips.max()
    }
}
