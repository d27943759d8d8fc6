import DockerJSON
import Meanings
import Model
import Registries

// The fields that Docker's JSON can express. An update keeps every field that is not named here.

extension Merge<ServiceSpec> {
    /// Merges all but the labels.
    ///
    /// - Parameter digest: what the held image's tag has resolved to.
    mutating func mergeService(digest: String) {
        if !given.name.isEmpty { take(\.name) }
        mergeMode()
        take(\.usesDNSRoundRobin)
        part(\.task) { $0.mergeTask(digest: digest) }
        for config in [\ServiceSpec.update, \.rollback] {
            part(config) {
                $0.take(\.parallelism, \.monitorMilliseconds)
                $0.take(\.delayMilliseconds)
                $0.take(\.failureAction)
                $0.take(\.maxFailureRatio)
                $0.take(\.order)
            }
        }
    }

    private mutating func mergeMode() {
        let isOtherMode = given.global != shown.global || (given.job == nil) != (shown.job == nil)
        let isCronChanged = given.replicated != shown.replicated || given.cronSwitch != shown.cronSwitch
        if isOtherMode || result.job?.isFromLabels == true && isCronChanged {
            // The manager refuses another mode, and reads swarm-cronjob's labels anew.
            result.replicated = given.replicated
            result.global = given.global
            result.job = given.job
            return
        }
        if let mode = given.replicated, mode != shown.replicated { result.replicated?.replicas = mode.replicas }
        if let job = given.job, job != shown.job { result.job?.maxConcurrent = job.maxConcurrent }
    }
}

extension Merge<TaskSpec> {
    fileprivate mutating func mergeTask(digest: String) {
        if given.container == nil {
            result.container = nil
        } else {
            let isForced = given.forceUpdate != 0 && given.forceUpdate != shown.forceUpdate
            part(\.container) { $0.mergeContainer(digest: digest, isForced: isForced) }
        }
        part(\.program) { $0.mergeProgram() }
        for resources in [\TaskSpec.limits, \.reservations] {
            part(resources) { $0.take(\.cpuNano, \.memoryBytes, \.pids) }
        }
        part(\.restart) {
            $0.take(\.condition)
            $0.take(\.delayMilliseconds)
            $0.take(\.maxAttempts)
            $0.take(\.windowMilliseconds)
        }
        part(\.placement) {
            $0.takeSets(\.constraints)
            $0.take(\.spread)
            $0.take(\.maxReplicas)
        }
        part(\.logging) {
            $0.take(\.name)
            $0.take(\.options)
        }
        // A fresh spec knows nothing of earlier forced updates.
        if given.forceUpdate != 0 { take(\.forceUpdate) }
        list(\.networks, keys: [{ $0.network }]) { $0.takeSets(\.aliases) }
        // A port that changes one of its numbers keeps its address, or it would open to everybody.
        let keys: [(PortConfig) -> String] = [
            { "\($0.publishedText) \($0.published == 0 ? $0.target : 0)" }, { "\($0.target)/\($0.protocolName)" },
        ]
        list(\.ports, keys: keys) {
            $0.take(\.target, \.published)
            $0.take(\.isHostMode)
            $0.take(\.name)
        }
    }
}

extension Merge<ContainerSpec> {
    fileprivate mutating func mergeContainer(digest: String, isForced: Bool) {
        takeLabels(\.labels)
        let image = ImageName(given.image)
        if given.image == shown.image || image.means(result.image, resolvedTo: digest) {
            // Swarm's nodes pull a bare tag again for each new task.
            if isForced, image.digest == nil, ImageName(shown.image).digest != nil {
                result.image = given.image
                result.lookup = result.lookup &+ 1
            }
            return
        }
        let held = result
        result.image = given.image
        result.lookup = 0
        result.unpinned = false
        RegistrySecret.carryOverLogin(held, in: &result)
    }
}

extension Merge<ProgramSpec> {
    fileprivate mutating func mergeProgram() {
        take(\.command, \.arguments)
        for option in PlainOption.all where option.differs(in: given, from: shown) {
            option.copy(from: given, to: &result)
        }
        take(\.stopGraceMilliseconds)
        take(\.sysctls)
        takeSets(\.groups, \.hosts, \.capabilitiesAdded, \.capabilitiesDropped)
        if given.environmentByName != shown.environmentByName { take(\.environment) }
        take(\.ulimits, comparing: { limits in Dictionary(limits.map { ($0.name, $0) }) { $1 } })
        part(\.health) {
            $0.take(\.test)
            $0.take(
                \.intervalMilliseconds, \.timeoutMilliseconds, \.startPeriodMilliseconds, \.startIntervalMilliseconds)
            $0.take(\.retries)
        }
        part(\.dns) {
            $0.take(\.servers, \.search)
            $0.takeSets(\.options)
        }
        list(\.mounts, keys: [{ $0.target }]) {
            $0.take(\.type)
            $0.take(\.source, \.propagation, \.volumeDriver)
            $0.take(\.readOnly, \.noCopy)
            $0.take(\.sizeBytes)
            $0.take(\.mode)
            $0.take(\.volumeOptions)
            $0.takeLabels(\.volumeLabels)
        }
        mergeFiles(\.secrets)
        mergeFiles(\.configs)
    }

    /// A reaction stays with its target, and a pin with its source. A variable shares the fate of its source's files.
    private mutating func mergeFiles<File: TaskFileReference>(_ field: WritableKeyPath<ProgramSpec, [File]>) {
        if given[keyPath: field] == shown[keyPath: field] { return }
        let pins = Dictionary(result[keyPath: field].map { ($0.name, $0.version) }) { $1 }
        var successors: [String: File] = [:]
        list(field, isShown: { !$0.isVariable }, keys: [{ $0.target?.name ?? "" }, { $0.name }]) { file in
            successors[file.shown.name] = file.given
            if file.given.name != file.shown.name || file.given.id != .none { file.result.id = file.given.id }
            file.result.name = file.given.name
            file.part(\.target) {
                $0.take(\.name, \.uid, \.gid)
                $0.take(\.mode)
            }
        }
        let removed = Set(shown[keyPath: field].map(\.name)).subtracting(given[keyPath: field].map(\.name))
        result[keyPath: field] = result[keyPath: field].compactMap { file in
            var file = file
            if removed.contains(file.name) {
                guard let successor = successors[file.name] else { return nil }
                file.id = successor.id
                file.name = successor.name
            }
            file.version = pins[file.name] ?? 0
            return file
        }
    }
}
