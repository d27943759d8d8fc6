import Meanings
import Model
import Text
import Wire

// MARK: - Secrets and configs

extension ServiceReader {
    mutating func readFiles(_ program: inout ProgramSpec) {
        program.secrets = references("secrets", names.secrets).map { source, target, reaction, pin in
            SecretReference {
                $0.secretName = source
                $0.target = target
                $0.reaction = reaction
                $0.version = pin
            }
        }
        program.configs = references("configs", names.configs).map { source, target, reaction, pin in
            ConfigReference {
                $0.configName = source
                $0.target = target
                $0.reaction = reaction
                $0.version = pin
            }
        }
        // Without one of these two keys, `x-timeout` is the user's own extension.
        if section.node("x-verify") != nil || section.node("x-on-change") != nil {
            var service = section
            program.reaction = readReaction(&service)
            section = service
        }
        program.dropEmptyReactions()
    }

    /// Reads each `name`, or `source`, `target`, `x-env`, `uid`, `gid`, `mode` and a reaction; sources become names in
    /// the cluster.
    private mutating func references(_ key: String, _ declared: [String: String]) -> [(
        String, FileTarget, Reaction?, UInt64
    )] {
        section.items(key).enumerated().flatMap { index, item -> [(String, FileTarget, Reaction?, UInt64)] in
            var target = FileTarget()
            var source: String?
            var reaction: Reaction?
            if case .mapping(let mapping) = item.content {
                var inner = Section(
                    mapping, path: section.name("\(key)[\(index)]"), mark: item.mark, report: report)
                source = inner.text("source")
                target.name = inner.text("target") ?? ""
                target.uid = inner.text("uid") ?? ""
                target.gid = inner.text("gid") ?? ""
                target.mode = inner.mode("mode") ?? 0
                reaction = readReaction(&inner)
                target.variable = readVariable(&inner, reaction)
                inner.reportUnknownKeys()
            } else {
                source = Section.text(item, section.name("\(key)[\(index)]"), report)
            }
            guard let source else {
                report.error(item.mark, "\(section.name(key)) needs a source")
                return []
            }
            let reference = try? VersionReference(source)
            if target.label.isEmpty { target.name = reference?.name ?? source }
            guard let name = declared[reference?.name ?? source] else {
                report.error(
                    item.mark,
                    "\(section.path) uses \(key) '\(source.printable)', which is not declared at the top level")
                return []
            }
            return target.separated.map { (name, $0, reaction, reference?.number ?? 0) }
        }
    }

    private func readVariable(_ inner: inout Section, _ reaction: Reaction?) -> String {
        guard let name = inner.text("x-env") else {
            let meant = { (key: String) in key == "env" || key.hasPrefix("x-env") || key.sorted() == "x-env".sorted() }
            for key in inner.mapping.pairs.map(\.key) where meant(key) && inner.node(key) != nil {
                let mark = inner.mark(of: key)
                let text = "\(inner.name(key.printable)) does not set a variable; write x-env"
                if key.hasPrefix("x-") { report.warning(mark, text) } else { report.error(mark, text) }
            }
            return ""
        }
        if !FileTarget.isVariableOrDocument(name) {
            report.error(
                inner.mark(of: "x-env"),
                "\(inner.name("x-env")) must be a variable's name, such as DB_PASSWORD, or '*' for each key of a JSON object"
            )
        } else if reaction?.notifies == true || reaction?.silent == true {
            report.error(
                inner.mark(of: "x-on-change"),
                "\(inner.name("x-on-change")) can't be combined with x-env: a variable changes only with a restart")
        }
        return name
    }

    private func readReaction(_ inner: inout Section) -> Reaction? {
        var reaction = Reaction()
        func read(_ key: String, expected: String, _ body: (String) throws(Failure) -> Bool) {
            guard let text = inner.text(key) else { return }
            do throws(Failure) {
                if try !body(text) { report.error(inner.mark(of: key), "\(inner.name(key)) must be \(expected)") }
            } catch {
                let advice = error.advice.isEmpty ? "" : "; put \(error.advice)"
                report.error(inner.mark(of: key), "\(inner.name(key)): \(error.why)\(advice)")
            }
        }
        read("x-on-change", expected: "none, restart, signal:NAME or exec:PATH ARG…") { text throws(Failure) in
            try reaction.readOnChange(text, split: ReactionCommand.words)
        }
        if case .sequence? = inner.node("x-verify")?.content {
            reaction.verify = inner.texts("x-verify")
        } else {
            read("x-verify", expected: "a program with its arguments") { text throws(Failure) in
                try reaction.readVerify(text, split: ReactionCommand.words)
            }
        }
        reaction.timeoutMilliseconds = inner.milliseconds("x-timeout") ?? 0
        return reaction
    }
}
