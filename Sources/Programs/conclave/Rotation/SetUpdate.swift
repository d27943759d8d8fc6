import CommandLine
import Compose
import Model
import Wire

/// `secret update -f`: new versions of several secrets and configs, as one rollout.
enum SetUpdate {
    static let flag = Flag.text(
        "file", "f", "path", "YAML file that lists several secrets and configs to change together")

    static func updateSet(from path: String, _ session: Session) throws(Failure) -> Int32 {
        let single =
            (RotationFlags.update.map(\.name) + [
                "generate", "from-command", "key", "keep", "hook", "label-add", "label-rm", "revision",
            ]).filter(
                session.parsed.isGiven)
        guard session.parsed.arguments.isEmpty, single.isEmpty else {
            throw Failure(
                .invalid, "--file can't be combined with " + (single.first.map { "--\($0)" } ?? "a secret's name"))
        }
        let set: SetFile
        let file = StackReader.File(name: path, text: try ValueInput.text(path, limit: StoreLimits.configBytes))
        do throws(ComposeError) {
            set = try SetFile(file, folder: path.lastIndex(of: "/").map { String(path[..<$0]) } ?? ".")
        } catch {
            throw Failure(.invalid, "\(error)", try: "conclave secret update --help")
        }
        for member in set.secrets + set.configs where !member.path.isEmpty { try ValueInput.checkReadable(member.path) }
        for member in set.secrets where !member.recipe.isEmpty {
            try (try? SecretCommands.findSecret(member.name, session))?.confirmGeneration(session)
        }
        var upload = try PieceUpload(stack: "", session)
        var outputs = CommandValues()
        let commanded = [("secret", set.secrets), ("config", set.configs)].flatMap { kind, members in
            members.compactMap { member in member.command.map { (kind, member.name, $0) } }
        }
        try outputs.runCommands(of: commanded, session)
        do throws(Failure) { try stageMembers(of: set, outputs, &upload, session) } catch {
            upload.discardPieces(after: error)
            throw error
        }
        guard !session.parsed.has("dry-run") else { return try upload.previewPieces() }
        let reply = try upload.publishPieces()
        try session.awaitSeedTry(after: reply)
        for member in set.secrets + set.configs where !session.parsed.has("wait") { session.print(member.name) }
        return try session.reportRollout(reply, of: "the set", kind: "secret", name: reply.rolloutID.short)
    }

    private static func stageMembers(
        of set: SetFile, _ outputs: CommandValues, _ upload: inout PieceUpload, _ session: Session
    ) throws(Failure) {
        let change = try RolloutFlags.versionChange(session)
        for member in set.secrets {
            var put = PutSecret {
                $0.spec = SecretSpec { $0.name = member.name }
                $0.change = change
            }
            put.change?.recipe = member.recipe
            try naming(piece: "secret \(member.name)") { () throws(Failure) in
                if member.command != nil { put.value = outputs.secret(member.name) }
                if !member.path.isEmpty { put.value = try ValueInput.secret(member.path) }
                if let value = put.value { session.noteStrayBytes(in: value, of: member.name) }
                try upload.stagePiece(.secret(put))
            }
        }
        for member in set.configs {
            var put = PutConfig {
                $0.spec = ConfigSpec { $0.name = member.name }
                $0.change = change
            }
            try naming(piece: "config \(member.name)") { () throws(Failure) in
                put.data = member.command != nil ? outputs.config(member.name) : try ValueInput.config(member.path)
                try upload.stagePiece(.config(put))
            }
        }
    }
}
