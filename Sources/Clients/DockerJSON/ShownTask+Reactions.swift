import Model

extension ShownTask {
    /// The reference that says most about a change of `source`: its own, or one with the reaction of a template.
    package func reactingReference(to source: Source) -> SourceReference? {
        let files = (task?.spec).files
        let inherited = files.flatMap { files.inheriting($0.reaction, at: due[$0.source]?.named ?? []) }
        let all = (files + inherited).filter { $0.source == source }
        return all.first { $0.reaction?.restart == true } ?? all.first { $0.reaction?.notifies == true } ?? all.first
    }
}
