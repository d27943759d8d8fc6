import Compose
import DockerJSON
import Meanings
import Model
import Text
import Wire

/// Turns the changes of a service's labels `conclave.…` into changes of its spec.
///
/// A label that stays as it was neither fails nor overrides what `conclave service update` has set since. It only
/// reaches the files and ports that are new.
struct LabelSettings {
    private enum Action { case undo, set, extend }

    private let held: TaskSpec
    private let stack: String
    /// A label with a new value is both removed and added.
    private var removed: [SettingLabel] = []
    private var added: [SettingLabel] = []
    private var kept: [SettingLabel] = []

    init(from old: ServiceSpec, to new: ServiceSpec) throws(Failure) {
        held = old.task ?? TaskSpec()
        stack = old.labels[StackLabel.namespace] ?? new.labels[StackLabel.dockerNamespace] ?? ""
        removed = old.labels.pairs.filter { new.labels[$0.key] != $0.value }.compactMap {
            SettingLabel($0.key, $0.value)
        }
        let own = new.labels.pairs.filter { $0.key.hasPrefix(SettingLabel.prefix) && $0.key != StackLabel.namespace }
        // The manager would refuse them too, but only after each has been matched with every file.
        guard own.reduce(0, { $0 + $1.key.utf8.count + $1.value.utf8.count }) <= StoreLimits.labelBytes else {
            throw Failure(.invalid, "a service's labels can have at most \(StoreLimits.labelBytes) bytes")
        }
        for (key, text) in own {
            switch (SettingLabel(key, text), old.labels[key] == text) {
            case (let label?, true): kept.append(label)
            case (let label?, false): added.append(label)
            case (nil, true): break
            case (nil, false): throw SettingLabel.unknown(key)
            }
        }
        let before = held.container?.labels ?? StringMap()
        for (key, text) in new.task?.container?.labels ?? StringMap() where before[key] != text {
            guard let label = SettingLabel(key, text) else { continue }
            throw Failure(
                .invalid, "\(label.context) has no effect on a container",
                try: "make it a label of the service: deploy.labels in a stack file, or --label")
        }
    }

    /// The held spec without the effects of the labels that are gone. This precedes the merge, which may replace the
    /// secrets that they name.
    func undoingRemoved(in held: ServiceSpec) -> ServiceSpec {
        var spec = held
        for label in removed { try? perform(.undo, label, on: &spec) }
        return spec
    }

    func applyLabels(to spec: inout ServiceSpec) throws(Failure) {
        let before = spec
        let changesReactions = (removed + added).contains { $0.reactionPart != nil }
        // Variables come first, so that the other labels reach them.
        for isVariable in [true, false] {
            for label in kept where label.addsVariable == isVariable {
                // A spec stores these two settings only together with another part of a reaction, which this update may
                // have just added.
                let mayBeDropped =
                    label.reactionPart == .timeout || label.reactionPart == .onChange && label.text == "none"
                try? perform(changesReactions && mayBeDropped ? .set : .extend, label, on: &spec)
            }
            for label in added where label.addsVariable == isVariable { try perform(.set, label, on: &spec) }
        }
        if changesReactions || spec != before { spec.task?.program?.dropEmptyReactions() }
    }

    /// Leaves the spec as it was if it throws.
    private func perform(_ action: Action, _ label: SettingLabel, on spec: inout ServiceSpec) throws(Failure) {
        var task = spec.task ?? TaskSpec()
        var program = task.program ?? ProgramSpec()
        let text = action == .undo ? nil : label.text
        func choice<Value>(_ values: KeyValuePairs<String, Value>) throws(Failure) -> Value? {
            guard let text else { return nil }
            guard let found = values.first(where: { $0.key == text.lowercased() }) else {
                throw label.invalid(try: values.map(\.key).joined(separator: " or "))
            }
            return found.value
        }
        switch label.subject {
        case .file(.secrets, let name, let setting):
            try perform(action, label, setting, of: name, in: &program.secrets, held: held.program?.secrets ?? [])
        case .file(.configs, let name, let setting):
            try perform(action, label, setting, of: name, in: &program.configs, held: held.program?.configs ?? [])
        case .portAddress(let number): try perform(action, label, ofPort: number, in: &task.ports)
        case .service where action == .extend, .option where action == .extend: return
        case .option(let option):
            option.copy(from: ProgramSpec(), to: &program)
            if let text, let wanted = option.set(text, in: &program) { throw label.invalid(try: wanted) }
        case .service(.onChange), .service(.verify), .service(.timeout):
            try Self.perform(action, label, on: &program.reaction)
        case .service(.dockerAPI):
            task.dockerAPI =
                try choice(["discover": DockerAPILevel.discover, "engine": .engine, "default": .unspecified])
                ?? .unspecified
        case .service(.onPartition):
            task.onPartition = try choice(["keep": OnPartition.keep, "stop": .stop]) ?? .unspecified
        case .service(.secretMemory):
            task.memory = try choice(["required": MemoryDemand.required, "preferred": .preferred]) ?? .unspecified
        case .service(.drain):
            guard (try? Moments.read(duration: label.text)) != nil else {
                throw label.invalid(try: "a duration such as 30s, or 0")
            }
        case .service(.volumePolicy):
            guard VolumePolicy(rawValue: label.text) != nil else { throw label.invalid(try: "wait or move") }
        case .service(.disposableVolumes):
            guard DisposablePaths.paths(in: label.text).allSatisfy(DisposablePaths.isValid) else {
                throw label.invalid(try: DisposablePaths.example)
            }
        case .service(.device): program.devices = Self.items(of: text ?? "").map(Device.init(text:))
        case .service where spec.job?.isFromLabels != false:
            throw Failure(.invalid, "\(label.context) is for jobs", try: "the mode replicated-job or global-job")
        case .service(.schedule): spec.job?.schedule = text ?? ""
        case .service(.timeZone): spec.job?.timeZone = text ?? ""
        case .service(.skipRunning):
            let skips = try choice(["true": true, "false": false])
            spec.job?.skipsWhileRunning = skips ?? false
        }
        task.program = program
        spec.task = task
    }

    private static func perform(_ action: Action, _ label: SettingLabel, on stored: inout Reaction?) throws(Failure) {
        var reaction = stored ?? Reaction()
        switch (label.reactionPart, action == .undo) {
        case (.onChange, true):
            reaction.signal = ""
            reaction.command = []
            reaction.restart = false
            reaction.silent = false
        case (.onChange, false): try reaction.setOnChange(label.text, in: label.context, isOfGrant: false)
        case (.verify, false) where !["", "none"].contains(label.text):
            try reaction.setVerify(label.text, in: label.context)
        case (.verify, _): reaction.verify = []
        case (_, true): reaction.timeoutMilliseconds = 0
        case (_, false): try reaction.setTimeout(label.text, in: label.context)
        }
        stored = reaction
    }

    private func perform(_ action: Action, _ label: SettingLabel, ofPort number: UInt32, in ports: inout [PortConfig])
        throws(Failure)
    {
        guard let address = try? PortSyntax.address(label.text) else {
            throw label.invalid(try: "an address such as 127.0.0.1")
        }
        let matches = ports.indices.filter { ports[$0].published == number }
        guard !matches.isEmpty else {
            throw Failure(
                .invalid, "\(label.context) names no published port of the service",
                try: "the port's number on the nodes")
        }
        for index in matches where action != .extend || !held.ports.contains(ports[index]) {
            if action != .undo {
                ports[index].address = address
            } else if ports[index].address == address {
                ports[index].address = ""
            }
        }
    }

    private static func items(of text: String) -> [String] {
        text.split { $0 == "," || $0.isWhitespace }.map(String.init)
    }

    // MARK: - Secrets and configs

    private func perform<File: TaskFileReference>(
        _ action: Action, _ label: SettingLabel, _ setting: SettingLabel.OfFile, of name: String,
        in files: inout [File], held: [File]
    ) throws(Failure) {
        // A pin for a secret that was replaced says nothing about the versions of its successor.
        let source = source(named: name, in: files, orByTarget: setting != .version || action != .extend)
        var matches = files.indices.filter { files[$0].name == source?.name }
        if action == .extend {
            matches.removeAll { index in
                held.contains { $0.name == files[index].name && $0.target?.label == files[index].target?.label }
            }
            if matches.isEmpty { return }
        }
        guard !matches.isEmpty || setting == .env else {
            let names = files.map {
                $0.name.hasPrefix(stack + "_") ? String($0.name.dropFirst(stack.count + 1)) : $0.name
            }
            throw Failure(
                .invalid, "\(label.context) names no \(File.kind) of the service",
                try: NearestName.find(name, in: names + files.map(\.name)).map {
                    "\(SettingLabel.prefix)\(File.kind).\($0.excerpt).\(setting.rawValue)"
                }
                    ?? "give the service that \(File.kind), or remove the label")
        }
        switch setting {
        case .env where action == .undo:
            let variables = Set(Self.items(of: label.text))
            files.removeAll { variables.contains($0.target?.variable ?? "") }
        case .env:
            let known = source ?? self.source(named: name, in: held, orByTarget: false)
            try Self.addVariables(label, from: known ?? File { $0.name = name }, to: &files)
        case .version:
            guard let pin = try? VersionReference("@" + label.text) else {
                throw label.invalid(try: "a version's number, such as 3")
            }
            for index in matches { files[index].version = action == .undo ? 0 : pin.number }
        case .onChange, .verify, .timeout:
            // A variable changes only by a restart, whatever its source's files do.
            if setting == .onChange, matches.contains(where: { !files[$0].isVariable }) {
                matches.removeAll { files[$0].isVariable }
            }
            for index in matches { try Self.perform(action, label, on: &files[index].reaction) }
        }
    }

    private static func addVariables<File: TaskFileReference>(
        _ label: SettingLabel, from source: File, to files: inout [File]
    ) throws(Failure) {
        let variables = items(of: label.text)
        guard !variables.isEmpty, variables.allSatisfy(FileTarget.isVariableOrDocument) else {
            throw label.invalid(try: "a variable's name, such as DB_PASSWORD")
        }
        let present = Set(files.filter { $0.name == source.name }.compactMap { $0.target?.variable })
        for variable in variables where !present.contains(variable) {
            var file = File()
            file.id = source.id
            file.name = source.name
            file.version = source.version
            file.target = FileTarget(variable: variable)
            files.append(file)
        }
    }

    /// A reference to the source with this name, else with the stack's prefix before it, else with this target.
    private func source<File: TaskFileReference>(named name: String, in files: [File], orByTarget: Bool) -> File? {
        for full in [name, "\(stack)_\(name)"] {
            if let file = files.first(where: { $0.name == full }) { return file }
        }
        let targets = orByTarget ? [name, "/" + name] : []
        return files.first { targets.contains($0.target?.name ?? "") }
    }
}
