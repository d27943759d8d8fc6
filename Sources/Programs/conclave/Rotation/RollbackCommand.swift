import CommandLine
import Meanings
import Model
import Wire

// MARK: - The way back

extension VersionCommands {
    var rollback: Verb {
        Verb(
            "rollback", "Roll a \(kind) back to an earlier version",
            discussion: """
                Roll a \(kind) back to the version before the current one or, with NAME@3, to version 3.

                A rollback is delivered like any other rollout, and creates no new version. If a rollout is in \
                progress and you give no version, the command rolls that rollout back.

                If you give several names, they are rolled back in one rollout. --set also includes all the secrets \
                and configs that were changed together with the given one.
                """,
            examples: [
                Example("conclave \(kind) rollback --wait app@3", "Roll back to version 3"),
                Example(
                    "conclave \(kind) rollback --set --wait site.crt", "Roll back a certificate together with its key"),
            ],
            flags: [.boolean("set", nil, "Also roll back the secrets and configs that were changed together with it")]
                + RolloutFlags.all
                + [Flags.revision],
            arguments: [Argument(kind.uppercased(), .several, offering: offers)]
        ) { session throws(Failure) in
            var references: [VersionReference] = []
            for text in session.parsed.arguments { references.append(try VersionReference(text)) }
            let targets = try rollbackTargets(references, session)
            var change = try RolloutFlags.versionChange(session)
            change.rollback = true
            change.version = targets[0].version
            change.along = Array(targets.dropFirst())
            let expected = Index(session.parsed.number("revision") ?? 0)
            var request = PreviewChange()
            if kind == "secret" {
                request.secret = ReplaceSecret {
                    $0.reference = references[0].name
                    $0.expected = expected
                    $0.change = change
                }
            } else {
                request.config = ReplaceConfig {
                    $0.reference = references[0].name
                    $0.expected = expected
                    $0.change = change
                }
            }
            return try session.changeVersion(of: references[0].name, by: request)
        }
    }

    /// The named versions and, with `--set`, the rest of their sets; warns of members that stay behind.
    private func rollbackTargets(_ references: [VersionReference], _ session: Session) throws(Failure)
        -> [SourceVersion]
    {
        let takesSets = session.parsed.has("set")
        guard !takesSets || references.allSatisfy({ $0.number == 0 }) else {
            throw Failure(
                .invalid, "--set takes no version",
                why: "each member is rolled back to the version that the set replaced",
                try: "without --set, name each member with its version")
        }
        var named: [Found] = []
        for reference in references { named.append(try find(reference.name, session)) }
        var targets = zip(named, references).map { found, reference in
            SourceVersion(found.object.source, takesSets ? found.versionBeforeSet : reference.number)
        }
        for (found, reference) in zip(named, references) {
            let others = found.set.filter { targets[$0.source] == nil }
            let names = others.prefix(20).map(\.name).joined(separator: ", ") + (others.count > 20 ? ", …" : "")
            if others.isEmpty {
                if takesSets, found.set.isEmpty { session.printWarning("no set is on record for \(found.object.name)") }
            } else if takesSets || found.isRolling && reference.number == 0
                || (found.object as? Secret)?.isObtained == true
            {
                if takesSets { targets += others.map { SourceVersion($0.source, $0.to) } }
                session.printNote("rolling back together with \(found.object.name): \(names)")
            } else {
                session.printWarning(
                    "\(found.object.name) was changed together with \(names), which this command does not roll "
                        + "back; for the whole set: conclave \(kind) rollback --set \(found.object.name)")
            }
        }
        return targets
    }
}

extension VersionCommands.Found {
    fileprivate var isRolling: Bool { rollout != .unspecified && !rollout.hasEnded }

    /// 0: the object is in no set.
    fileprivate var versionBeforeSet: UInt64 { self.set.first { $0.source == object.source }?.to ?? 0 }
}
