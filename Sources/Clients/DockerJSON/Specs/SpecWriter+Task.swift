import Meanings
import Model
import Text
import Wire

extension SpecWriter {
    /// A task's `Spec`, which has the members of its service's `TaskTemplate`.
    package func taskJSON(_ task: TaskSpec) -> JSON {
        object { addTask(task, isFromStackFile: task.container?.labels[StackLabel.dockerNamespace] != nil, to: &$0) }
    }

    func addTask(_ task: TaskSpec, isFromStackFile: Bool, to members: inout SpecMembers) {
        // Docker's clients crash without a `ContainerSpec`, so the API has one for a host program too.
        members.add(
            dialect == .inspect && task.container == nil ? "ProgramSpec" : "ContainerSpec",
            containerJSON(task.program ?? ProgramSpec(), in: task.container, isFromStackFile: isFromStackFile))
        members.add("Resources", whenEmpty: .shown) {
            var reservations = task.reservations
            // Swarm has no reservation of processes.
            if dialect == .api { reservations?.pids = 0 }
            addResources(task.limits, "Limits", to: &$0)
            addResources(reservations, "Reservations", to: &$0)
        }
        if let restart = orDefault(task.restart) { members.add("RestartPolicy", restartJSON(restart)) }
        members.add("Placement", placementJSON(task.placement ?? Placement()), whenEmpty: .shown)
        members.add("Networks", list: task.networks.map(attachmentJSON))
        if let logging = task.logging {
            members.add("LogDriver") {
                $0.add("Name", dialect == .inspect ? logging.effectiveName : logging.name)
                $0.add("Options", logging.options)
            }
        }
        members.add("ForceUpdate", task.forceUpdate, whenEmpty: .shown)
        if dialect == .inspect {
            members.add("OnPartition", task.onPartition == .stop ? "stop" : "keep")
            if task.dockerAPI != .unspecified { members.add("DockerAPI", task.dockerAPI.word) }
            members.add("SecretMemory", task.memory == .preferred ? "preferred" : "required")
        }
    }

    private func addResources(_ given: Resources?, _ key: String, to members: inout SpecMembers) {
        guard let resources = dialect == .inspect ? given ?? Resources() : given else { return }
        members.add(key, whenEmpty: .shown) {
            $0.add("NanoCPUs", resources.cpuNano)
            $0.add("MemoryBytes", resources.memoryBytes)
            $0.add("Pids", resources.pids)
        }
    }

    func restartJSON(_ policy: RestartPolicy) -> JSON {
        object {
            $0.add("Condition", policy.condition.dockerWord)
            if insertsDefaults || policy.delayMilliseconds != nil {
                $0.add("Delay", duration(policy.effectiveDelayMilliseconds, "RestartPolicy.Delay"), whenEmpty: .shown)
            }
            $0.add("MaxAttempts", policy.maxAttempts, whenEmpty: .shown)
            $0.add(
                "Window", duration(policy.windowMilliseconds, "RestartPolicy.Window"),
                whenEmpty: spellings["RestartPolicy.Window"] == "0" ? .shown : .byDialect)
        }
    }

    private func placementJSON(_ placement: Placement) -> JSON {
        let spread = written(placement.spread, "Preferences", Spellings.spread)
        let maxReplicas = placement.maxReplicas != 0 ? placement.maxReplicas : spellings.number("MaxReplicas") ?? 0
        let platforms = (spellings.list("Platforms") ?? []).map { text in
            object { platform in
                platform.add("Architecture", String(text.drop { $0 != "/" }.dropFirst()))
                platform.add("OS", String(text.prefix { $0 != "/" }))
            }
        }
        return object { members in
            members.add("Constraints", placement.constraints)
            members.add("Preferences", list: spread.map { ["Spread": ["SpreadDescriptor": .string($0)]] })
            members.add("MaxReplicas", maxReplicas)
            members.add("Platforms", list: platforms, whenEmpty: .omitted)
        }
    }

    private func attachmentJSON(_ attachment: NetworkAttachment) -> JSON {
        object {
            $0.add("Target", networkTarget(attachment.network))
            $0.add("Aliases", attachment.aliases)
        }
    }
}
