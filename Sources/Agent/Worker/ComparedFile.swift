import Model

/// One of a task's files as `builtin:certificate` sees it: before and after a change.
package struct ComparedFile: Equatable, Sendable {
    package let source: Source
    package let name: String
    /// Whether the file has the check, from its own reaction or from its service's.
    package let isChecked: Bool
    package let hasOwnCheck: Bool
    package let isChanged: Bool
    /// The content that a change replaces; `nil`: the agent does not hold it.
    package let old: PublishedFile.Content?
    package let new: PublishedFile.Content
}

extension Reaction? {
    var checksCertificates: Bool { self?.verify == [Reaction.certificateCheck] }
}

extension Agent {
    /// The job that checks a task's certificates, if any of its files asks for that. It sees all files, since a change
    /// of an unchecked key can break a checked certificate.
    ///
    /// - Parameter changed: the files to check; the others count as if they had always shown `versions`.
    func certificateCheck(of held: HeldTask, _ versions: [SourceVersion], changed: [Source]) -> [FileChange.Job] {
        guard !changed.isEmpty, held.files.references.contains(where: \.reaction.checksCertificates) else { return [] }
        let program = held.task.spec?.program ?? ProgramSpec()
        let written = program.secrets.map(SourceReference.init) + program.configs.map(SourceReference.init)
        let own = Set(written.filter(\.reaction.checksCertificates).map(\.source))
        let files = versions.compactMap { next -> ComparedFile? in
            let (source, references) = (next.source, held.files.references(to: next.source))
            guard let new = content(of: source, next.version, for: held) else { return nil }
            let shown = held.files.showing[source]?.version ?? next.version
            return ComparedFile(
                source: source, name: references.first?.name ?? "",
                isChecked: references.contains(where: \.reaction.checksCertificates), hasOwnCheck: own.contains(source),
                isChanged: changed.contains(source),
                old: shown == next.version ? nil : content(of: source, shown, for: held), new: new)
        }
        return [FileChange.Job(action: .checkCertificates(files), sources: changed, verifies: true)]
    }
}
