import Model
import Text

/// Decides which parts of one variable are secrets. All ranges are offsets in UTF-8.
///
/// A secret has exactly the bytes of its source, such as `KEY` in `base64:${KEY}`, and the text around it stays in the
/// template. But a secret may have that text too: from an earlier release, from `--also`, or because the text may be secret
/// itself. Nobody can read a stored value to find out, so a variable keeps its earlier parts for as long as it fits them.
struct VariableParts {
    typealias Part = CredentialWords.Part
    typealias Substitution = (variable: String, range: Range<Int>)

    let name: String
    let value: String
    let service: String
    /// Those that yield something, in order.
    let substitutions: [Substitution]
    let found: StackCredentials

    private var earlier: EarlierSecrets { found.earlier }
    private var template: String? { earlier.templates[service]?[name] }

    /// In order, and apart.
    var all: [Part] {
        let parts = earlierParts ?? withStandIns(withNamedSources(guessedParts.flatMap(sources)))
        return parts.map { Part(range: CredentialWords.withoutFinalNewlines($0.range, in: value), isInURL: $0.isInURL) }
            .filter { !$0.range.isEmpty }.sorted { $0.range.lowerBound < $1.range.lowerBound }
    }

    private var guessedParts: [Part] {
        found.also.contains(name)
            ? CredentialWords.parts(ofNamedVariable: name, value) : CredentialWords.parts(ofVariable: name, value)
    }

    private func substitutions(within range: Range<Int>) -> [Substitution] {
        substitutions.filter { range.contains($0.range) }
    }

    // MARK: - A variable that has had secrets

    /// The parts that give the variable its earlier template again; `nil`: it has none, or its text has changed.
    private var earlierParts: [Part]? {
        guard let template, let fitted = EarlierSecrets.actions(in: template, fittedTo: value) else { return nil }
        let guessed = withNamedSources(guessedParts)
        var parts: [Part] = []
        for action in fitted {
            let known = earlier.sources[action.key] ?? []
            let hasNewText = substitutions(within: action.range).contains {
                known.contains($0.variable) && CredentialWords.withoutFinalNewlines($0.range, in: value) != action.range
            }
            guard earlier.storedKeys.contains(action.key), !hasNewText,
                CredentialWords.isCredential(at: action.range, in: value)
            else { return nil }
            parts.append(
                guessed.first { $0.range == action.range } ?? Part(range: action.range, isInURL: action.isEncoded))
        }
        // A password that was skipped, or has no secret for another reason, must still be found.
        return parts + guessed.filter { new in !parts.contains { $0.range.overlaps(new.range) } }
    }

    /// Whether the stack may have stored this part together with its text.
    private func mayBeStoredWhole(_ inner: [Substitution]) -> Bool {
        let unexplained = earlier.storedKeys.filter { earlier.sources[$0] == nil }
        if let template { return EarlierSecrets.actions(in: template).contains { unexplained.contains($0.key) } }
        let stems = found.possibleKeys(forNames: inner.map(\.variable) + [name])
        return unexplained.contains { key in stems.contains { SecretReuse.isKey(key, numbering: $0) } }
    }

    // MARK: - Sources

    /// One part for each substitution, or the part itself if its text must be in its secret.
    private func sources(in part: Part) -> [Part] {
        let inner = substitutions(within: part.range)
        guard !inner.isEmpty, inner[0].range != part.range else { return [part] }
        let isApart =
            inner.contains(where: isKnownSource) || isFrame(part.range, around: inner) && !mayBeStoredWhole(inner)
        return isApart ? inner.map { Part(range: $0.range, isInURL: part.isInURL) } : [part]
    }

    private func isKnownSource(_ substitution: Substitution) -> Bool {
        earlier.sources.values.contains { $0.contains(substitution.variable) }
    }

    /// Whether the text around the substitutions only introduces or encloses them, as `Bearer ` and quotes do. In
    /// `hunter2-${STAGE}`, the text is the secret.
    private func isFrame(_ range: Range<Int>, around inner: [Substitution]) -> Bool {
        let bytes = Array(value.utf8)
        let starts = [range.lowerBound] + inner.map(\.range.upperBound)
        let before = zip(starts, inner).map { bytes[$0..<$1.range.lowerBound] }
        let after = bytes[starts[inner.count]..<range.upperBound]
        return !after.contains(where: \.isAlphanumeric)
            && before.allSatisfy { text in
                !text.reversed().prefix { !": =".utf8.contains($0) }.contains(where: \.isAlphanumeric)
            }
    }

    private func withNamedSources(_ given: [Part]) -> [Part] {
        var parts = given
        let named = substitutions.filter {
            found.also.contains($0.variable) || CredentialSigns.isCredential(name: $0.variable)
                || template != nil && isKnownSource($0)
        }
        for range in named.map(\.range) where CredentialWords.isCredential(at: range, in: value) {
            // The file knows better than a guess where a password with an @ ends.
            if parts.contains(where: { $0.range.contains(range) }) { continue }
            parts.removeAll { $0.range.overlaps(range) }
            parts.append(Part(range: range))
        }
        return parts
    }

    // MARK: - Stand-ins

    /// A stand-in must never become part of a stored value, nor stay in the text.
    private func withStandIns(_ given: [Part]) -> [Part] {
        var parts = given
        var placed: [Range<Int>] = []
        let bytes = Array(value.utf8)
        let wanted = template.map(earlier.passwords)?.count ?? 0
        for (text, key) in found.standIns.sorted(by: { ($0.key.utf8.count, $0.key) > ($1.key.utf8.count, $1.key) }) {
            for range in bytes.ranges(of: Array(text.utf8)) where !placed.contains(where: { $0.contains(range) }) {
                placed.append(range)
                if parts.contains(where: { $0.range == range }) { continue }
                // A gap whose secret is not known yet may be a part of one, or a setting that was never set.
                let isSpare = parts.count >= wanted && !parts.contains { $0.range.overlaps(range) }
                if key.isEmpty, isSpare || parts.contains(where: { $0.range.contains(range) }) { continue }
                parts.removeAll { $0.range.overlaps(range) }
                parts.append(Part(range: range))
            }
        }
        return parts
    }
}
