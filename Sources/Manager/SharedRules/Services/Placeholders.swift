import Model
import Text
import Wire

/// Fills in the placeholders by which the tasks of one spec differ, such as `{{.Node.Hostname}}`.
///
/// They may stand in the value of a variable, in a mount's source, target, labels and driver options, and in the host
/// name. Those fields and these names are Swarm's:
///
///     .Service.ID   .Service.Name   .Service.Labels
///     .Node.ID      .Node.Hostname  .Node.Platform.Architecture  .Node.Platform.OS
///     .Task.ID      .Task.Name      .Task.Slot
///
/// The spec keeps placeholders as they were written. They are tried on a sample task when a spec is stored, and filled
/// in when a task is sent to its node.
package struct Placeholders {
    private let task: StoredTask
    private let service: Service?
    private let node: Node?
    /// Whether `{{if}}` and `{{with}}` may be used.
    private var allowsConditions = true
    /// Whether a variable may name a secret or a config; its node fills it in then.
    private var allowsSecrets = true
    /// Built only when a text needs them: most specs have no placeholders.
    private lazy var facts = makeFacts()
    /// The remaining output budget for this task's texts, in bytes.
    private var left = StoreLimits.filledTogetherBytes
    /// The total size of the texts with placeholders so far.
    private var parsedBytes = 0
    /// A byte of a template takes about this many times as long as encoding a byte of a spec.
    private static let cost = 32

    /// The placeholders of a task that has a node.
    package init(_ task: StoredTask, _ service: Service?, on node: Node?) {
        self.task = task
        self.service = service
        self.node = node
    }

    /// The placeholders of a sample task for a spec.
    package init(tryOut spec: ServiceSpec, earlier: EarlierRules = .none) {
        var task = StoredTask()
        task.serviceName = spec.name
        task.slot = 1
        var service = Service()
        service.spec = spec
        var node = Node()
        node.name = "node"
        self.init(task, service, on: node)
        allowsConditions = !earlier.refusesConditions
        allowsSecrets = !earlier.lacksSecretVariables
    }

    /// The values that placeholders can name, as a tree.
    package func makeFacts() -> JSON {
        let slot = task.slot > 0 ? "\(task.slot)" : "\(task.boundNode)"
        let name = task.grantPosition?.grant ?? task.serviceName
        let platform: JSON = [
            "Architecture": .string(node?.facts.architecture ?? ""), "OS": .string(node?.facts.os ?? ""),
        ]
        return [
            "Service": [
                "ID": .string("\(task.serviceID)"), "Name": .string(name),
                "Labels": Self.object(service?.spec?.labels ?? StringMap()),
            ],
            "Node": [
                "ID": .string("\(task.nodeID)"), "Hostname": .string(node?.name ?? ""), "Platform": platform,
            ],
            "Task": [
                "ID": .string("\(task.id)"), "Name": .string("\(name).\(slot).\(task.id)"),
                "Slot": .string(slot),
            ],
        ]
    }

    private static func object(_ map: StringMap) -> JSON {
        var object = JSONObject()
        for pair in map { object.append(pair.key, .string(pair.value)) }
        return .object(object)
    }

    /// The program with everything filled in.
    ///
    /// - Throws: `invalid`, naming the field, for a malformed placeholder or a result that is not allowed there.
    package func filled(_ program: ProgramSpec) throws(Failure) -> ProgramSpec {
        var allowance = 0
        return try filled(program, charging: &allowance)
    }

    /// The same, for a caller that limits its work in one turn. `allowance` is reduced by the work done, also on a
    /// failure; it is measured in bytes of a spec without placeholders.
    package func filled(_ program: ProgramSpec, charging allowance: inout Int) throws(Failure) -> ProgramSpec {
        var program = program
        var filler = self
        defer { allowance -= Self.cost * (left - filler.left + filler.parsedBytes) }
        try filler.fill(&program)
        try TaskSpecRules.checkFilled(program)
        return program
    }

    private mutating func fill(_ program: inout ProgramSpec) throws(Failure) {
        for index in program.environment.indices where Self.isTemplate(program.environment[index]) {
            let parts = program.environment[index].split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, Self.isTemplate(parts[1]) else { continue }
            if allowsSecrets, try TemplateRules.names(inVariable: String(parts[0]), String(parts[1])) != nil {
                parsedBytes += parts[1].utf8.count
                continue
            }
            if !allowsSecrets, (try? TemplateRules.names(inVariable: String(parts[0]), String(parts[1]))) != nil {
                throw Self.failure(
                    "the variable \(parts[0])", "it can't name a secret or config until all managers are upgraded")
            }
            program.environment[index] = "\(parts[0])=\(try fill(String(parts[1]), "the variable \(parts[0])"))"
        }
        try fill(&program.hostname, "the host name")
        for index in program.mounts.indices { try fill(&program.mounts[index]) }
    }

    private mutating func fill(_ mount: inout Mount) throws(Failure) {
        let what = "the mount \(mount.target)"
        try fill(&mount.source, what)
        try fill(&mount.target, what)
        for label in mount.volumeLabels { mount.volumeLabels[label.key] = try fill(label.value, what) }
        for option in mount.volumeOptions { mount.volumeOptions[option.key] = try fill(option.value, what) }
    }

    private mutating func fill(_ text: inout String, _ what: String) throws(Failure) { text = try fill(text, what) }

    /// One text with its placeholders filled in. `what` names the text in an error.
    package mutating func fill(_ text: String, _ what: String) throws(Failure) -> String {
        guard Self.isTemplate(text) else { return text }
        guard text.utf8.count <= StoreLimits.templateBytes else {
            throw Self.failure(what, "a text with placeholders has at most \(StoreLimits.templateBytes) bytes")
        }
        parsedBytes += text.utf8.count
        do throws(TextError) {
            let template = try Template(text, .placeholders)
            guard !template.hasLoops else { throw .template("{{range}} can't be used here") }
            guard allowsConditions || template.isPlain else {
                throw .template("{{if}} and {{with}} can't be used here until all managers are upgraded")
            }
            let filled = try template.fill(facts, within: &left)
            guard filled.utf8.count <= StoreLimits.filledBytes else {
                throw .template("the result has more than \(StoreLimits.filledBytes) bytes")
            }
            return filled
        } catch {
            throw Self.failure(what, "\(error)")
        }
    }

    package static func isTemplate(_ text: some StringProtocol) -> Bool {
        // The search by characters takes tens of milliseconds for a large variable.
        text.utf8.contains(UInt8(ascii: "{")) && text.contains("{{")
    }

    private static func failure(_ what: String, _ reason: String) -> Failure {
        Failure(
            .invalid, "\(what) has a placeholder that can't be filled in", why: reason,
            try:
                "a placeholder such as {{.Service.Name}}, {{.Node.Hostname}} or {{.Task.Slot}}; {{\"{{\"}} stands for {{"
        )
    }
}
