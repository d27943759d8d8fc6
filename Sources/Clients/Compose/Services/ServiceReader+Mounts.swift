import Model
import Text
import Wire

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

    private mutating func mount(_ inner: inout Section) -> Mount? {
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
        inner.skipKeys(["consistency": "it has no effect on Linux"])
        inner.reportUnsupportedKeys(["image": "images can't be mounted"])
        if var bind = inner.section("bind") {
            mount.propagation = bind.text("propagation") ?? ""
            if bind.boolean("create_host_path") == true { creatableSources.append(context.mountSource(source)) }
            bind.noteIgnoredKeys([
                "selinux": "set SELinux labels on the host",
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
    private mutating func mount(_ text: String, _ path: String, _ mark: Mark) -> Mount? {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard parts.count <= 3, !parts.contains("") else {
            report.error(mark, "\(path): '\(text.printable)' is not SOURCE:TARGET:OPTIONS")
            return nil
        }
        var mount = Mount()
        let source = parts.count == 1 ? "" : parts[0]
        mount.target = parts.count == 1 ? parts[0] : parts[1]
        mount.type = StackPaths.isPath(source) ? .bind : .volume
        if source.hasPrefix(".") { creatableSources.append(context.mountSource(source)) }
        for option in parts.count == 3 ? parts[2].split(separator: ",") : [] {
            switch option {
            case "ro": mount.readOnly = true
            // The last three have an effect only on macOS.
            case "rw", "cached", "delegated", "consistent": break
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
            mount.source = context.mountSource(source)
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
