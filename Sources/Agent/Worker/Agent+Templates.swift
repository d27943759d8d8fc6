import Meanings
import Model

// MARK: - Templates
//
// A template is filled in for each generation, from that generation's versions. So the change of a secret that it names
// is one swap of both files, and a template that can't be filled in refuses the change as a verification would.

extension Agent {
    /// The versions of the next generation, with its templates filled in; `nil`: there can be none now.
    func fillNextVersions(of held: inout HeldTask) -> [SourceVersion]? {
        while let versions = held.files.nextVersions {
            do throws(TaskTemplates.Refusal) {
                try fillTemplates(of: &held, versions)
                return versions
            } catch {
                let new = held.files.unshown(among: versions)
                guard held.phase != .accepted, !new.isEmpty else {
                    held.templates.failure = error.reason
                    held.files.failShown(error.reason)
                    held.isStale = false
                    return nil
                }
                held.files.refuse(error.blamed(among: new), because: Fault(text: error.reason))
            }
        }
        return nil
    }

    /// Does nothing while a content is missing; no generation is made then either (W1).
    func fillTemplates(of held: inout HeldTask, _ versions: [SourceVersion]) throws(TaskTemplates.Refusal) {
        let program = held.task.spec?.program
        guard
            versions.contains(where: \.isTemplate) || program?.variableTemplates.isEmpty == false
                || program?.document != nil
        else { return held.templates.dropResults() }
        var contents: [TemplateInput: PublishedFile.Content] = [:]
        for given in versions {
            guard let content = content(of: given.source, given.version, for: held) else { return }
            contents[TemplateInput(given.source)] = content
            for suffix in KeySuffix.allCases where given.secretID != .none {
                guard let key = self.content(of: given.source, given.keyVersion(at: suffix), for: held) else { return }
                contents[TemplateInput(given.source, suffix)] = key
            }
        }
        let spec = held.task.spec
        try held.templates.fillAll(of: spec, versions, contents: contents)
    }

    /// The content of a version's file, in the generation that was filled in last.
    func filledContent(of given: SourceVersion, for held: HeldTask) -> PublishedFile.Content? {
        guard let content = content(of: given.source, given.version, for: held) else { return nil }
        return given.isTemplate ? held.templates[.file(given.source)].map(PublishedFile.Content.secret) : content
    }
}

extension TaskTemplates.Refusal {
    /// The new versions that are refused: the files of one rollout change together; those of another rollout are not
    /// affected.
    func blamed(among new: [SourceVersion]) -> [SourceVersion] {
        let attempts = Set(new.filter { culprits.contains($0.source) }.map(\.attempt))
        return new.filter { attempts.isEmpty || attempts.contains($0.attempt) }
    }
}

extension HeldTask {
    /// The content of the hidden file of the task's document.
    var expandedDocument: PublishedFile.Content? { templates.documentVariables.map(PublishedFile.Content.secret) }

    /// The hidden files of the variables that are templates.
    var filledVariables: [PublishedFile] {
        (task.spec?.program?.variableTemplates ?? []).compactMap { variable in
            templates[.variable(variable.name)].map {
                PublishedFile(target: FileTarget(variable: variable.name), content: .secret($0))
            }
        }
    }
}
