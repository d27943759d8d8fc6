import Model
import Text

// MARK: - Secrets, configs, networks and volumes

extension StackReader {
    /// Secrets or configs, which are declared alike.
    func readItems(
        _ top: inout Section, _ kind: String, _ names: inout [String: String]
    ) -> [StackDefinition.Item] {
        var items: [StackDefinition.Item] = []
        var own: [String: String] = [:]
        for (key, mark, given) in top.sections(kind) {
            var section = given
            let (name, isExternal) = section.objectName(key, in: context.stack)
            var item = StackDefinition.Item(name: name, key: key, source: .external, mark: mark)
            if isExternal {
                let external = "the object already exists"
                section.noteIgnoredKeys([
                    "file": external, "labels": external, "template_driver": external, "driver": external,
                    "driver_opts": external,
                ])
                if section.node("environment") != nil || section.node("content") != nil
                    || section.node("x-from-command") != nil || section.node("x-generate") != nil
                    || kind == "configs" && section.node("x-key") != nil
                {
                    report.error(mark, "\(kind).\(key.printable) is external; it can only have a name")
                }
                if kind == "secrets" { refuseKeyMark(&section, of: name) }
            } else {
                readValueSource(&section, kind, &item)
                // The cluster treats names that differ only in case as the same name.
                if let other = own.updateValue(key, forKey: item.name.lowercased()) {
                    report.error(
                        mark,
                        "\(kind).\(key.printable) has the same name as \(kind).\(other.printable): "
                            + item.name.printable
                    )
                }
            }
            if section.node("x-env") != nil {
                section.note("x-env", "has no effect here: put it next to source, in a service's \(kind)")
            }
            section.reportUnknownKeys()
            names[key] = item.name
            items.append(item)
        }
        return items
    }

    private func readValueSource(_ section: inout Section, _ kind: String, _ item: inout StackDefinition.Item) {
        for (label, value) in section.pairs("labels") { item.labels[label] = value ?? "" }
        item.labels[StackLabel.namespace] = context.stack
        let folder = context.absolute(section.text("x-working-dir") ?? ".")
        var sources: [StackDefinition.Source] = [
            section.text("file").map { .file(context.absolute($0)) },
            section.text("environment").map { .environment($0) },
            section.text("content").map { .content($0) },
            section.valueCommand("x-from-command", folder: folder).map { .command($0) },
        ].compactMap { $0 }
        if section.text("template_driver")?.isEmpty == false {
            item.templating = section.choice("template_driver", ["golang": Driver.golang])
        }
        if kind == "secrets" { readKeyMark(&section, &item) }
        if kind == "secrets" { sources += DriverReader.readKeys(&section, into: &item) + readRecipe(&section, &item) }
        // As in Swarm, a driver's file is not read.
        if sources.count == 2, case .file = sources[0], sources[1] == .driver {
            section.note("file", "is ignored: the driver supplies the value")
            sources.removeFirst()
        }
        if sources.count != 1 {
            let keys = section.mapping.pairs.map(\.key).filter { $0.hasPrefix("x-") && $0.count > 5 && sources.isEmpty }
            let hint = keys.lazy.compactMap { NearestName.find($0, in: ["x-generate", "x-from-command", "x-from"]) }
                .first
            report.error(
                item.mark,
                "\(section.path) needs exactly one of file, environment, content, x-from-command, external, or a secret's x-generate or driver"
                    + (hint.map { "; did you mean \($0)?" } ?? ""))
        }
        item.source = sources.first ?? .external
    }

    private func readKeyMark(_ section: inout Section, _ item: inout StackDefinition.Item) {
        guard section.node("x-from") == nil else { return refuseKeyMark(&section, of: item.name) }
        let kinds: KeyValuePairs<String, ApplicationKey> = ["data": .data, "signing": .signing]
        if let kind = section.choice("x-key", kinds) { item.labels[ApplicationKey.label] = kind.rawValue }
    }

    /// A deploy sends no labels for an external secret or a set's member. Ignoring the mark would leave it unprotected.
    private func refuseKeyMark(_ section: inout Section, of name: String) {
        guard let node = section.node("x-key") else { return }
        report.error(
            node.mark,
            "\(section.name("x-key")) can't mark a secret with external or x-from; "
                + "run: conclave secret update --key \((node.text ?? "data").printable) \(name.printable)")
    }

    private func readRecipe(_ section: inout Section, _ item: inout StackDefinition.Item) -> [StackDefinition.Source] {
        guard let text = section.text("x-generate") else { return [] }
        let recipe = text == "true" ? "password" : text
        do throws(Failure) { _ = try Recipe(recipe) } catch {
            report.error(
                section.mark(of: "x-generate"), "\(section.name("x-generate")) must be \(error.advice); \(error.why)")
        }
        item.labels[KeptSecret.label] = KeptSecret.generated.rawValue
        return [.generated(recipe)]
    }

    /// The stack's own networks, including the default one.
    func readNetworks(_ top: inout Section, _ names: inout StackNames) -> [NetworkSpec] {
        var networks: [NetworkSpec] = []
        for (key, _, section) in top.sections("networks") {
            var reader = NetworkReader(section: section, stack: context.stack)
            let (name, spec) = reader.readNetwork(key)
            names.networks[key] = name
            if let spec { networks.append(spec) }
        }
        return networks + (names.networks["default"] == nil ? [NetworkReader.defaultNetwork(of: context.stack)] : [])
    }

    /// As in Swarm and Compose, only the networks that a service uses are created. Of two with one name, the first counts.
    func usedNetworks(_ networks: [NetworkSpec], by services: [ServiceSpec]) -> [NetworkSpec] {
        var unseen = Set(services.flatMap { $0.task?.networkNames ?? [] })
        return networks.filter { unseen.remove($0.name) != nil }
    }

    func volumes(_ top: inout Section) -> [String: StackNames.Volume] {
        var volumes: [String: StackNames.Volume] = [:]
        for (key, _, given) in top.sections("volumes") {
            var section = given
            let (name, isExternal) = section.objectName(key, in: context.stack)
            var volume = StackNames.Volume(name: name)
            volume.driver = section.text("driver") ?? ""
            for (option, value) in section.pairs("driver_opts") { volume.options[option] = value ?? "" }
            if volume.options["o"] == "bind", let device = volume.options["device"], device.hasPrefix(".") {
                volume.options["device"] = context.mountSource(device)
            }
            for (label, value) in section.pairs("labels") { volume.labels[label] = value ?? "" }
            if !isExternal {
                volume.labels[StackLabel.namespace] = context.stack
            } else if !(volume.driver.isEmpty && volume.options.isEmpty && volume.labels.isEmpty) {
                report.error(section.mark, "volumes.\(key.printable) is external; it can only have a name")
            }
            if section.node("x-cluster-spec") != nil {
                section.note("x-cluster-spec", "is ignored: each node asks the volume's driver itself")
            }
            section.reportUnknownKeys()
            volumes[key] = volume
        }
        return volumes
    }
}
