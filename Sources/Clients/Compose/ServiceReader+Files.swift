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
                let (mark, text) = (
                    inner.mark(of: key), "\(inner.name(key.printable)) does not set a variable; write x-env"
                )
                if key.hasPrefix("x-") { report.warning(mark, text) } else { report.error(mark, text) }
            }
            return ""
        }
        if !FileTarget.isVariableName(name) {
            report.error(
                inner.mark(of: "x-env"), "\(inner.name("x-env")) must be a variable's name, such as DB_PASSWORD")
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

// MARK: - Mounts

extension ServiceReader {
    mutating func readMounts() -> [Mount] {
        var mounts: [Mount] = []
        for (index, item) in section.items("volumes").enumerated() {
            let path = section.name("volumes[\(index)]")
            if case .mapping(let mapping) = item.content {
                var inner = Section(mapping, path: path, mark: item.mark, report: report)
                if let mount = mount(&inner) { mounts.append(mount) }
            } else if let text = Section.text(item, path, report), let mount = mount(text, path, item.mark) {
                mounts.append(mount)
            }
        }
        for item in section.oneOrMore("tmpfs") {
            if let text = Section.text(item, section.name("tmpfs"), report) {
                mounts.append(tmpfsMount(text, item.mark))
            }
        }
        return mounts
    }

    private func mount(_ inner: inout Section) -> Mount? {
        var mount = Mount()
        let type = inner.choice(
            "type",
            [
                "bind": MountType.bind, "volume": .volume, "tmpfs": .tmpfs, "cluster": .volume,
                "image": .unspecified, "npipe": .unspecified,
            ])
        mount.type = type ?? .volume
        mount.target = inner.text("target") ?? ""
        mount.readOnly = inner.boolean("read_only") ?? false
        let source = inner.text("source") ?? ""
        if inner.text("type") == "cluster" {
            inner.note("type", "cluster is read as volume: each node asks the volume's driver itself")
        }
        inner.noteIgnoredKeys(["consistency": "it has no effect on Linux"])
        inner.reportUnsupportedKeys(["image": "images can't be mounted"])
        if var bind = inner.section("bind") {
            mount.propagation = bind.text("propagation") ?? ""
            bind.noteIgnoredKeys([
                "create_host_path": "the host path must already exist", "selinux": "set SELinux labels on the host",
                "recursive": "submounts are always included",
            ])
            bind.reportUnknownKeys()
        }
        if var volume = inner.section("volume") {
            mount.noCopy = volume.boolean("nocopy") ?? false
            volume.noteIgnoredKeys(["labels": "set them where the volume is declared"])
            volume.reportUnsupportedKeys(["subpath": "only a whole volume can be mounted"])
            volume.reportUnknownKeys()
        }
        if var tmpfs = inner.section("tmpfs") {
            mount.sizeBytes = tmpfs.bytes("size") ?? 0
            mount.mode = tmpfs.mode("mode") ?? 0
            tmpfs.reportUnknownKeys()
        }
        inner.reportUnknownKeys()
        if type == .unspecified {
            report.unsupported(
                inner.mark(of: "type"),
                "\(inner.name("type")) \(inner.text("type") ?? "") is not supported: use bind, volume or tmpfs")
            return nil
        }
        guard !mount.target.isEmpty else {
            report.error(inner.mark, "\(inner.path) needs a target")
            return nil
        }
        resolveSource(source, in: &mount, inner.mark)
        return mount
    }

    /// `[SOURCE:]TARGET[:OPTIONS]`.
    private func mount(_ text: String, _ path: String, _ mark: Mark) -> Mount? {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 3, !parts.contains("") else {
            report.error(mark, "\(path): '\(text.printable)' is not SOURCE:TARGET:OPTIONS")
            return nil
        }
        var mount = Mount()
        let source = parts.count == 1 ? "" : parts[0]
        mount.target = parts.count == 1 ? parts[0] : parts[1]
        let isPath = source.hasPrefix("/") || source.hasPrefix(".") || source.hasPrefix("~")
        mount.type = isPath ? .bind : .volume
        for option in parts.count == 3 ? parts[2].split(separator: ",") : [] {
            switch option {
            case "ro": mount.readOnly = true
            case "rw": break
            case "nocopy": mount.noCopy = true
            case "rprivate", "private", "rshared", "shared", "rslave", "slave": mount.propagation = String(option)
            default:
                section.note("volumes", "has the option '\(String(option).printable)', which is ignored, as in Swarm")
            }
        }
        resolveSource(source, in: &mount, mark)
        return mount
    }

    private func resolveSource(_ source: String, in mount: inout Mount, _ mark: Mark) {
        switch mount.type {
        case .bind:
            if source.isEmpty {
                report.error(mark, "\(section.path) has no source for the bind mount at \(mount.target.printable)")
            }
            if source == "~" || source.hasPrefix("~/"), context.variables["HOME"] != nil {
                section.note("volumes", "has ~, which is your home directory on this host, as in Swarm")
            } else if source.hasPrefix("~") {
                report.error(mark, "\(section.path): the directory that '~' means is not known; use an absolute path")
            }
            mount.source = context.absolute(source)
        case .volume where !source.isEmpty:
            guard let volume = names.volumes[source] else {
                report.error(
                    mark,
                    "\(section.path) uses the volume '\(source.printable)', which is not declared at the top level")
                return
            }
            mount.source = volume.name
            mount.volumeDriver = volume.driver
            for key in volume.options.keys.sorted() { mount.volumeOptions[key] = volume.options[key] }
            for key in volume.labels.keys.sorted() { mount.volumeLabels[key] = volume.labels[key] }
        default:
            if mount.type == .tmpfs, !source.isEmpty {
                report.error(mark, "\(section.path): a tmpfs can't have a source")
            }
        }
    }

    /// `PATH[:size=…,mode=…]`.
    private func tmpfsMount(_ text: String, _ mark: Mark) -> Mount {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        func wrong(_ option: String) {
            report.error(
                mark,
                "\(section.name("tmpfs")): '\(option.printable)' is not a valid option such as size=64M or mode=1777")
        }
        var mount = Mount()
        mount.type = .tmpfs
        mount.target = parts[0]
        for option in parts.count == 2 ? parts[1].split(separator: ",").map(String.init) : [] {
            let pair = option.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            let value = pair.count == 2 ? pair[1] : ""
            switch pair[0] {
            case "size":
                if let size = try? Quantities.read(bytes: value) {
                    mount.sizeBytes = UInt64(size)
                } else {
                    wrong(option)
                }
            case "mode":
                if let mode = UInt32(value, radix: 8) { mount.mode = mode } else { wrong(option) }
            default: section.note("tmpfs", "has the option '\(option.printable)', which is ignored, as in Swarm")
            }
        }
        return mount
    }
}
