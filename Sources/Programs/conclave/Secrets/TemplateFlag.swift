import CommandLine
import Model
import Wire

/// `--template-driver` of `secret create` and `config create`.
enum TemplateFlag {
    static let flag = Flag.text(
        "template-driver", nil, "string",
        "Template driver; with golang, the content is a Go template that is filled in for each task")

    static let refusedInUpdate = [
        "template-driver":
            "a template stays a template without this option; to turn a plain object into one, create it under "
            + "another name"
    ]

    static func driver(_ session: Session) -> Driver? {
        session.parsed.text("template-driver").flatMap { name in name.isEmpty ? nil : Driver { $0.name = name } }
    }

    /// `create --or-update` must not store a template as a plain value.
    static func checkUnchanged(_ held: SecretSpec?, _ session: Session) throws(Failure) {
        guard session.parsed.isGiven("template-driver"), driver(session) != held?.templating else { return }
        throw Failure(
            .conflict,
            "secret \(held?.name ?? "") exists with \(held?.templating == nil ? "no" : "another") template driver",
            try: "another name, or remove that secret first")
    }
}
