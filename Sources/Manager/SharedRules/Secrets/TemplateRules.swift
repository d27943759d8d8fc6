import Bytes
import Model
import Store
import Text
import Wire

/// Checks that a text is a valid template, and finds the secrets and configs that it names.
///
/// A template, such as `postgres://app:{{secret "db"}}@db`, is filled in only on a task's node, where a mistake would
/// stop the task. So it is checked when it is stored. These checks hold for any service; `TemplateReferenceRules`
/// checks a template against the services that use it.
package enum TemplateRules {
    /// How many secrets and configs one template may name. The leader resolves each name of each template for each
    /// task.
    static let maxNames = 256
    package static let maxPerService = 64

    /// Checks a secret's value as a template, and returns what it names. Only the leader sees the value, so it puts the
    /// names into the value's envelope, where apply can read them.
    package static func names(inSecret value: SecretBox) throws(Failure) -> TemplateNames {
        try names(in: "the secret") { () throws(TextError) in try PayloadTemplate(checking: value, isSecret: true) }
    }

    package static func names(in text: Bytes, of subject: String) throws(Failure) -> TemplateNames {
        try names(in: subject) { () throws(TextError) in try PayloadTemplate(checking: text, isSecret: false) }
    }

    private static func names(in subject: String, _ parse: () throws(TextError) -> PayloadTemplate) throws(Failure)
        -> TemplateNames
    {
        do throws(TextError) {
            let found = try parse().names
            guard found.values.joined().count <= maxNames else {
                throw .invalid("it names more than \(maxNames) secrets and configs")
            }
            return TemplateNames {
                $0.secrets = found[.secret] ?? []
                $0.configs = found[.config] ?? []
            }
        } catch {
            throw Failure(
                .invalid, "\(subject) is not a valid template", why: "\(error)",
                try: #"actions such as {{secret "db" | json}} or {{.Task.Slot}}; {{"{{"}} stands for {{"#)
        }
    }

    /// The secrets and configs that an environment variable's text names; `nil`: none, so the text is plain or has only
    /// placeholders such as `{{.Task.Slot}}`.
    package static func names(inVariable name: String, _ text: String) throws(Failure) -> TemplateNames? {
        guard text.utf8.count <= StoreLimits.templateBytes, Placeholders.isTemplate(text),
            text.contains("secret") || text.contains("config"), (try? Template(text, .placeholders)) == nil
        else { return nil }
        let names = try names(in: Bytes(utf8: text), of: "the variable \(name)")
        return names.withKinds.isEmpty ? nil : names
    }

    /// Refuses any template driver but `golang`, which is Docker's name for the only template language.
    package static func checkDriver(_ driver: Driver?, _ at: ApplyContext) throws(Failure) {
        guard let driver else { return }
        let message = "template driver '\(driver.name)' is not known"
        if at.earlier.lacksTemplates {
            throw Failure(.invalid, message, why: "this version has no template drivers")
        }
        guard driver == .golang else {
            throw Failure(.invalid, message, why: "the only one is golang, which has no options", try: "golang")
        }
    }

    /// Also refuses a secret that is a template and has a driver or hooks.
    package static func checkDriver(of spec: SecretSpec, _ at: ApplyContext) throws(Failure) {
        try checkDriver(spec.templating, at)
        if spec.templating != nil, spec.marks(earlier: at.earlier).contains(where: \.traits.hasTwoRounds) {
            throw Failure(
                .invalid, "a template can't be a signing key", why: "it has no coming and no previous result",
                try: "a separate secret for the key, which the template names")
        }
        let hasNoProgram = spec.hook.isEmpty && spec.driver == nil
        guard spec.templating == nil || hasNoProgram else { throw madeByManager }
    }

    package static var madeByManager: Failure {
        Failure(
            .invalid, "a template can't be generated, or have a driver or hooks",
            why: "the managers see only its text, never the result",
            try: "a separate secret for the password, which the template names")
    }
}
