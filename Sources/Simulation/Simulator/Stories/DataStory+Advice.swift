import Meanings
import Model
import Node
import Store
import Wire

// MARK: - An operator who types what the problems advise

extension DataStory {
    /// Runs the first command of each stopped service's problems that the cluster accepts.
    func followAdvice(for stopped: [StoryService]) throws(Failure) {
        let open = try problems()
        var deploysAgain = false
        for problem in open where StoryStack.all.map(\.migration).contains(problem.object?.name ?? "") {
            _ = try runFirst(of: problem.commands, for: stopped[0])
        }
        for service in stopped {
            let own = open.filter { $0.object?.name == service.name }
            let commands = own.flatMap(\.commands)
            let needsDeploy = hasDeployedBadly && !own.isEmpty || own.contains { $0.knownCode == .deployHeld }
            if try !runFirst(of: commands, for: service), needsDeploy { deploysAgain = true }
        }
        guard deploysAgain else { return }
        cluster.noteInStory("the operator deploys again")
        release.variable += 1
        release.flaw = nil
        try deployStacks()
    }

    private func runFirst(of commands: [[String]], for service: StoryService) throws(Failure) -> Bool {
        for words in commands {
            guard let operation = operation(of: words, for: service), case .success = try ask(operation) else {
                continue
            }
            cluster.noteInStory("the operator runs: conclave \(words.joined(separator: " "))")
            if case .changeVolume = operation { judge.excuse(service.name) }
            if case .declareLost = operation { judge.allowsSecondMigration = true }
            return true
        }
        return false
    }

    private func operation(of words: [String], for service: StoryService) -> Operation? {
        let arguments = words.dropFirst(2).filter { $0 != "--empty" }
        if words.starts(with: ["node", "lost"]) { return .declareLost(DeclareLost { $0.nodes = arguments }) }
        guard words.starts(with: ["volume", "move"]), let volume = arguments.first else { return nil }
        var change = ChangeVolume()
        change.volume = volume
        change.acceptsEmpty = words.contains("--empty")
        change.node = arguments.dropFirst().first ?? ""
        guard change.node == "NODE" else { return .changeVolume(change) }
        // The operator looks for the data on the nodes that take tasks.
        let holders = hosts.filter { node in
            takesTasks(node) && service.mount.flatMap(HostDisks(of: node.host).folder)?.files.isEmpty == false
        }
        guard let holder = holders.first else { return nil }
        change.node = holder.host.name
        return .changeVolume(change)
    }
}
