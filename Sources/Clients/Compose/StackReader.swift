import Model
import Text

/// Reads the files of a stack: parses YAML, substitutes variables, merges the files, then interprets each key.
///
/// Nothing is ignored silently. A key that compose files do not have is an error, with line and column. A key that
/// Swarm ignores gets a note. A compose key that neither Swarm nor Conclave supports is refused with the reason, or
/// ignored on request.
package struct StackReader {
    /// A stack file and its name in errors.
    package struct File {
        package var name: String
        package var text: [UInt8]

        package init(name: String, text: [UInt8]) {
            self.name = name
            self.text = text
        }
    }

    package private(set) var context: StackContext
    let report = Report()
    private var interpolation: Interpolation
    /// Where each variable of each service is written, by the service's key; and where the `.env` sets each of its own.
    private(set) var origins: [String: [String: VariableOrigin]] = [:]
    private(set) var dotEnvMarks: [String: Mark] = [:]

    /// Bounds the memory that ranges of ports can take: every number, with both protocols.
    private static let maxPorts = 1 << 17

    package init(_ context: StackContext) {
        self.context = context
        if !context.stack.isEmpty { self.context.variables["COMPOSE_PROJECT_NAME"] = context.stack }
        interpolation = Interpolation(self.context.variables)
        interpolation.comparesDefaults = true
    }

    /// Adds the variables of a `.env` file; variables that are already set take precedence.
    package mutating func add(variablesOf file: File) throws(StackProblems) {
        do throws(ComposeError) {
            let read = try VariableFile(file.text, name: file.name, variables: context.variables)
            report.warn(of: read.interpolation.missing)
            var values: [String: String] = [:]
            for variable in read.variables {
                values[variable.name] = variable.value
                if context.variables[variable.name] == nil { dotEnvMarks[variable.name] = variable.mark }
            }
            context.variables.merge(values) { held, _ in held }
        } catch {
            throw StackProblems(error)
        }
        interpolation.variables = context.variables
    }

    /// The files merged into one tree, with variables substituted.
    package mutating func merged(_ files: [File], interpolates: Bool = true) throws(StackProblems) -> YAMLNode {
        precondition(!files.isEmpty, "a stack has no file")
        var merged: YAMLNode?
        for file in files {
            do throws(ComposeError) {
                guard let read = try YAMLNode.read(file.text, file: file.name) else {
                    throw ComposeError(Mark(file.name, line: 1, column: 1), "the file is empty")
                }
                guard case .mapping = read.content else {
                    throw ComposeError(read.mark, "a stack file must be a mapping")
                }
                let node = interpolates ? try interpolation.substituteVariables(to: read) : read
                if let merged { Merging.warnOfSecondTargets(merged, node, report) }
                merged = merged.map { Merging.merge($0, node) } ?? Merging.cleared(node)
            } catch {
                throw StackProblems(error)
            }
        }
        guard let merged else { preconditionFailure("a stack has no file") }
        return merged
    }

    /// The merged files as one file that means the same wherever it is read; `stack config` prints it.
    package func selfContained(_ merged: YAMLNode) -> YAMLNode { WholeFile(context: context).rewritten(merged) }

    /// Merges the files and returns the stack's definition.
    package mutating func readStack(_ files: [File]) throws(StackProblems) -> StackDefinition {
        try defineStack(try merged(files), files)
    }

    /// Builds the stack's definition from the merged files.
    package mutating func defineStack(_ merged: YAMLNode, _ files: [File]) throws(StackProblems) -> StackDefinition {
        var definition = StackDefinition()
        guard var top = Section(merged, path: "", report: report) else {
            throw StackProblems(problems: report.problems)
        }
        report.warn(of: interpolation.missing)
        for doubt in interpolation.doubts { report.warning(doubt.mark, doubt.message) }
        readVersion(&top)
        top.reportUnsupportedKeys([
            "include": "pass each file with -c",
            "models": "Conclave does not run language models",
        ])
        var names = StackNames(stack: context.stack)
        definition.secrets = readItems(&top, "secrets", &names.secrets)
        definition.secrets = DriverReader.link(definition.secrets, names: names.secrets, report)
        definition.configs = readItems(&top, "configs", &names.configs)
        let networks = readNetworks(&top, &names)
        names.volumes = volumes(&top)
        let services = top.sections("services")
        if services.isEmpty { report.error(merged.mark, "the file has no services") }
        var ports = 0
        var dependencies = DependencyReader()
        for (name, mark, given) in services {
            var section = given
            dependencies.readKey(of: "\(context.stack)_\(name)", &section, stack: context.stack)
            var reader = ServiceReader(section, name: name, mark: mark, names: names, context: context)
            definition.services.append(reader.readService())
            definition.secrets += reader.certificate?.withMembers ?? []
            origins[name] = reader.origins
            ports += definition.services.last?.task?.ports.count ?? 0
            guard ports <= Self.maxPorts else {
                report.error(mark, "the stack has more than \(Self.maxPorts) ports")
                break
            }
        }
        dependencies.link(&definition.services, report)
        definition.networks = usedNetworks(networks, by: definition.services)
        top.reportUnknownKeys()
        let refused = report.problems.filter { problem in
            problem.kind == .error || problem.kind == .unsupported && !context.ignoresUnsupported
        }
        guard refused.isEmpty else { throw StackProblems(problems: ordered(refused, files)) }
        definition.warnings = ordered(report.problems, files)
        return definition
    }

    /// Sorts problems in reading order: by file, line and column.
    private func ordered(_ problems: [Problem], _ files: [File]) -> [Problem] {
        func key(_ problem: Problem) -> (Int, Int, Int) {
            let file = files.firstIndex { $0.name == problem.mark.file } ?? 0
            return (file, problem.mark.line, problem.mark.column)
        }
        return problems.sorted { key($0) < key($1) }
    }

    private func readVersion(_ top: inout Section) {
        if let version = top.text("version"), version.prefix(2) != "3.", version != "3" {
            report.error(
                top.mark(of: "version"), "version \(version.printable) is not supported; use 3 or 3.x, or leave it out")
        }
        if let name = top.text("name"), name != context.stack, !context.stack.isEmpty {
            report.warning(
                top.mark(of: "name"), "the name \(name.printable) is ignored: the stack is called \(context.stack)")
        }
    }

    // MARK: Top-level declarations

    /// Secrets or configs, which are declared alike.
    private func readItems(
        _ top: inout Section, _ kind: String, _ names: inout [String: String]
    ) -> [StackDefinition.Item] {
        var items: [StackDefinition.Item] = []
        var own: [String: String] = [:]
        for (key, mark, given) in top.sections(kind) {
            var section = given
            let (name, isExternal) = section.objectName(key, in: context.stack)
            var item = StackDefinition.Item(name: name, source: .external, mark: mark)
            if isExternal {
                let external = "the object already exists"
                section.noteIgnoredKeys([
                    "file": external, "labels": external, "template_driver": external, "driver": external,
                    "driver_opts": external,
                ])
                if section.node("environment") != nil || section.node("content") != nil
                    || section.node("x-from-command") != nil || section.node("x-generate") != nil
                {
                    report.error(mark, "\(kind).\(key.printable) is external; it can only have a name")
                }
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

    /// The stack's own networks, each with its declaration; the default network may have none.
    private func readNetworks(_ top: inout Section, _ names: inout StackNames) -> [(NetworkSpec, Section?)] {
        var networks: [(NetworkSpec, Section?)] = []
        for (key, _, section) in top.sections("networks") {
            var reader = NetworkReader(section: section, stack: context.stack)
            let (name, spec) = reader.readNetwork(key)
            names.networks[key] = name
            if let spec { networks.append((spec, section)) }
        }
        if names.networks["default"] == nil { networks.append((NetworkReader.defaultNetwork(of: context.stack), nil)) }
        return networks
    }

    /// As in Swarm, only the networks that a service uses are created. If two have the same name, the first is used.
    private func usedNetworks(_ networks: [(NetworkSpec, Section?)], by services: [ServiceSpec]) -> [NetworkSpec] {
        let used = Set(services.flatMap { $0.task?.networkNames ?? [] })
        var seen: Set<String> = []
        return networks.compactMap { spec, section in
            if !used.contains(spec.name), let section {
                report.warning(section.mark, "\(section.path) is not created, as in Swarm: no service uses it")
            }
            return used.contains(spec.name) && seen.insert(spec.name).inserted ? spec : nil
        }
    }

    private func volumes(_ top: inout Section) -> [String: StackNames.Volume] {
        var volumes: [String: StackNames.Volume] = [:]
        for (key, _, given) in top.sections("volumes") {
            var section = given
            let (name, isExternal) = section.objectName(key, in: context.stack)
            var volume = StackNames.Volume(name: name)
            volume.driver = section.text("driver") ?? ""
            for (option, value) in section.pairs("driver_opts") { volume.options[option] = value ?? "" }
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

/// Maps the keys of a stack file to names in the cluster.
struct StackNames {
    struct Volume {
        var name = ""
        var driver = ""
        var options: [String: String] = [:]
        var labels: [String: String] = [:]
    }

    let stack: String
    var secrets: [String: String] = [:]
    var configs: [String: String] = [:]
    var networks: [String: String] = [:]
    var volumes: [String: Volume] = [:]

    var defaultNetwork: String { networks["default"] ?? "\(stack)_default" }
}
