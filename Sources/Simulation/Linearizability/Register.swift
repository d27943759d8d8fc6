/// A single copy of a secret, as far as the answers reveal it.
struct Register: Hashable {
    /// 0: the secret does not exist.
    var version: UInt64 = 0
    /// The revision of the last write; if no client learned it, an exclusive lower bound.
    var revision: UInt64 = 0
    var isExact = true

    private func admits(_ other: UInt64) -> Bool { isExact ? other == revision : other > revision }

    /// Whether further updates could make an answer fit that does not fit this register.
    func isBehind(_ request: History.Request, _ answer: History.Answer) -> Bool {
        switch (request, answer) {
        case (.read, .present(let version, _)): version > self.version
        case (.update, .present(let version, _)): version > self.version + 1
        case (.update, .conflict): true
        default: false
        }
    }

    /// The register after a request with this answer; `nil` if the register would have answered differently.
    ///
    /// An unanswered write counts as executed: an unexecuted write is simply left out of the order.
    func applying(_ request: History.Request, _ answer: History.Answer) -> Register? {
        let isPresent = version > 0
        switch (request, answer) {
        case (.read, .present(let version, let revision)):
            guard isPresent, version == self.version, admits(revision) else { return nil }
            return Register(version: version, revision: revision)
        case (.read, .absent), (.update, .absent), (.remove, .absent): return isPresent ? nil : self
        case (.create, .conflict), (.remove, .conflict): return isPresent ? self : nil
        case (.update(let expected), .conflict):
            return isPresent && expected != 0 && !(isExact && expected == revision) ? self : nil
        case (.create, .present(1, let revision)):
            return isPresent || revision <= self.revision ? nil : Register(version: 1, revision: revision)
        case (.create, .unknown): return isPresent ? nil : Register(version: 1, revision: revision, isExact: false)
        case (.update(let expected), .present(let version, let revision)):
            guard isPresent, expected == 0 || admits(expected), version == self.version + 1,
                revision > max(self.revision, expected)
            else { return nil }
            return Register(version: version, revision: revision)
        case (.update(let expected), .unknown):
            guard isPresent, expected == 0 || admits(expected) else { return nil }
            return Register(version: version + 1, revision: max(revision, expected), isExact: false)
        case (.remove, .removed(let revision)):
            return isPresent && revision > self.revision ? Register(revision: revision) : nil
        case (.remove, .unknown): return isPresent ? Register(revision: revision, isExact: false) : nil
        case (.read, .unknown): return self
        case (.read, _), (.create, _), (.update, .removed), (.remove, .present): return nil
        }
    }
}
