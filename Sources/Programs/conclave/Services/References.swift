import CommandLine
import Compose
import Meanings
import Model
import Text
import Wire

/// Parses `--secret` and `--config`: a name, or `source=,target=,env=,uid=,gid=,mode=,on-change=,verify=,timeout=`.
struct FileReference {
    /// `secret` or `config`.
    let kind: String
    private let isOfGrant: Bool
    var source = ""
    /// The part of the source after `@`; 0: follow the rollouts.
    var version: UInt64 = 0
    var target = FileTarget()
    /// A warning about a mode that has two interpretations.
    private var doubt: String?
    private var reaction = Reaction()

    /// - Throws: `Failure` in Docker's words.
    init(_ text: String, kind: String, isOfGrant: Bool = false) throws(Failure) {
        self.kind = kind
        self.isOfGrant = isOfGrant
        let fields = Self.splitFields(text)
        if fields.count == 1, !text.contains("=") {
            source = text
        } else {
            for field in fields { try applyReferenceField(field) }
        }
        guard !source.isEmpty else { throw Failure(.invalid, "source is required") }
        let pinned = try VersionReference(source)
        source = pinned.name
        version = pinned.number
        if target.label.isEmpty { target.name = source }
        guard !target.isVariable || !reaction.silent else {
            throw Failure(
                .invalid, "the variable \(target.variable.printable) can't have on-change=none",
                why: "a variable changes only by a restart", try: "to keep one version, pin it: source=\(source)@NUMBER"
            )
        }
    }

    /// Splits at commas, except for those within a command that are quoted or not followed by `key=`.
    private static func splitFields(_ text: String) -> [String] {
        var fields: [String] = []
        for piece in text.split(separator: ",", omittingEmptySubsequences: false).map(String.init) {
            let isField = piece.drop { $0.isLetter || $0 == "-" }.hasPrefix("=") || piece.hasPrefix("verify:")
            if let last = fields.last, last.hasPrefix("verify") || last.hasPrefix("on-change=exec:"),
                !isField || ShellWords(last) == nil
            {
                fields[fields.count - 1] += "," + piece
            } else {
                fields.append(piece)
            }
        }
        return fields
    }

    private mutating func applyReferenceField(_ field: String) throws(Failure) {
        let field = field.hasPrefix("verify:") ? "verify=" + field : field
        let parts = field.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2 else {
            throw Failure(
                .invalid, "invalid field '\(field.printable)' must be a key=value pair",
                try: source.isEmpty ? "source=\(field.printable), if that is the \(kind)'s name" : "")
        }
        switch parts[0].lowercased() {
        case "source", "src": source = parts[1]
        case "target": target.name = parts[1]
        case "env":
            guard !parts[1].isEmpty, !target.isVariable else {
                throw Failure(
                    .invalid, "env in \(kind) request takes the name of one variable",
                    try: "env=DB_PASSWORD; give --\(kind) again for a second one")
            }
            target.variable = parts[1]
        case "uid": target.uid = parts[1]
        case "gid": target.gid = parts[1]
        case "mode":
            target.mode = try Self.mode(parts[1])
            doubt = Quantities.doubt(aboutMode: parts[1])
        case "on-change": try reaction.setOnChange(parts[1], in: "\(kind) request", isOfGrant: isOfGrant)
        case "verify": try reaction.setVerify(parts[1], in: "\(kind) request")
        case "timeout": try reaction.setTimeout(parts[1], in: "\(kind) request")
        default:
            throw Failure(
                .invalid, "invalid field in \(kind) request: \(parts[0].printable)",
                try: field == "type=env" ? "env=NAME in place of type=env and target=NAME" : "")
        }
    }

    static func mode(_ text: String) throws(Failure) -> UInt32 {
        do throws(TextError) {
            return try Quantities.read(mode: text)
        } catch {
            throw Failure(.invalid, "\(error)")
        }
    }

    /// Prints the warnings about the references that `flags` give; their faults are reported when they are used.
    static func warnOfModes(in flags: [String], _ session: Session) {
        for text in flags.flatMap(session.parsed.list) {
            session.printWarning((try? FileReference(text, kind: "", isOfGrant: session.isAboutGrant))?.doubt ?? "")
        }
    }

    /// Parses several references of one kind; no two may have the same target.
    static func parseAll(_ texts: [String], kind: String, isOfGrant: Bool = false) throws(Failure) -> [FileReference] {
        var references: [FileReference] = []
        var targets: Set<String> = []
        for text in texts {
            var reference = try FileReference(text, kind: kind, isOfGrant: isOfGrant)
            for target in reference.target.separated {
                guard targets.insert(target.label).inserted else {
                    throw Failure(.invalid, "duplicate \(kind) target for \(reference.source.printable) not allowed")
                }
                reference.target = target
                references.append(reference)
            }
        }
        return references
    }

    var secret: SecretReference {
        SecretReference {
            $0.secretName = source
            $0.target = target
            $0.version = version
            $0.reaction = reaction == Reaction() ? nil : reaction
        }
    }

    var config: ConfigReference {
        ConfigReference {
            $0.configName = source
            $0.version = version
            $0.reaction = reaction == Reaction() ? nil : reaction
            $0.target = target
        }
    }
}
