import Meanings
import Model
import Text

// MARK: - Preparation
//
//     image ──▶ unnamed volumes ──▶ networks ──▶ mounts, volumes ──▶ record ──▶ container ──▶ further networks ──▶ ready
//                                                                      ▲            │ the name is taken, once
//                                                                      └─ leftover ◀┘
//
// Each thing that a container needs from its node is a field of `ContainerNeeds` and a stage here, and is given back by
// a `RemovalStage`. A failure undoes nothing: the agent cleans up every task.

extension ContainerLifecycle {
    enum PreparationStage {
        case fetchingImage(ImageFetch)
        case findingVolumes
        case ensuringNetworks
        case checkingMounts
        case creatingVolume(Mount, rest: ArraySlice<Mount>, isRetry: Bool)
        case creatingRecord
        case creatingContainer
        case removingLeftover
        case joiningNetwork(rest: ArraySlice<NetworkAttachment>)
    }

    /// The facts that all stages of a preparation share.
    struct Preparation {
        var needs: ContainerNeeds
        var result = PreparedTask()
        var hasRemovedLeftover = false
    }

    mutating func beginPreparation(_ needs: ContainerNeeds) -> [Effect] {
        let fetch = ImageFetch(needs)
        return enter(.preparing(.fetchingImage(fetch), Preparation(needs: needs)), awaiting: fetch.operation)
    }

    mutating func continuePreparation(_ stage: PreparationStage, _ work: Preparation, _ answer: EngineAnswer)
        -> [Effect]
    {
        switch (stage, answer) {
        case (.fetchingImage(let fetch), _): continueFetch(fetch, work, answer)
        case (.findingVolumes, .success(let found)): takeVolumes(found, work)
        case (.ensuringNetworks, .success) where work.needs.isProof: endProof(work)
        case (.ensuringNetworks, .failure(let error)) where work.needs.isProof && !error.isMissing:
            failPreparation(.network(error))
        case (.ensuringNetworks, .success): checkMounts(work)
        case (.checkingMounts, .success(let sources)): takeSources(sources, work)
        case (.creatingVolume(_, let rest, _), .success): createVolumes(rest, work)
        // Podman looks for the name before it creates, and refuses the second of two tasks that start together.
        case (.creatingVolume(let mount, let rest, isRetry: false), .failure(.refused)):
            createVolumes([mount] + rest, work, isRetry: true)
        case (.creatingVolume(let mount, _, _), .failure(let error)):
            failPreparation(.engine(error.prefixed("the volume \(mount.source) can't be created")))
        case (.creatingContainer, _): takeContainer(answer.createdID, work)
        case (.removingLeftover, _): createRecord(work)
        case (.joiningNetwork(let rest), .success): joinNetworks(rest, work)
        case (.ensuringNetworks, .failure(let error)) where error.isMissing,
            (.joiningNetwork, .failure(let error)) where error.isRemoved:
            failPreparation(.pruned(error))
        case (.ensuringNetworks, .failure(let error)), (.checkingMounts, .failure(let error)),
            (.joiningNetwork, .failure(let error)), (.findingVolumes, .failure(let error)):
            failPreparation(.engine(error))
        case (.creatingRecord, _): preconditionFailure("the driver of task \(task) owes `recordCreated`")
        }
    }

    private mutating func continueFetch(_ fetch: ImageFetch, _ work: Preparation, _ answer: EngineAnswer) -> [Effect] {
        var fetch = fetch
        var work = work
        let outcome = fetch.takeAnswer(answer)
        imageArchitecture = fetch.architecture
        if let outcome, let processor = work.needs.processor, fetch.lacksVariant(for: processor, outcome) {
            return [.dropCredentials] + failPreparation(.wrongProcessor(work.needs.image, processor))
        }
        switch outcome {
        case nil: return enter(.preparing(.fetchingImage(fetch), work), awaiting: fetch.operation)
        case .failure(let error):
            return [.dropCredentials] + failPreparation(error.meansMissingImage ? .imageMissing(error) : .engine(error))
        case .success(let image):
            work.result = image
            programName = ContainerCommand(work.needs.body).words(over: fetch.command).first
            work.needs.insertStarter(before: fetch.command)
            if let other = fetch.otherImage { work.needs.replaceImage(by: other) }
            guard work.needs.inheritsVolumes, !work.needs.isProof else {
                return [.dropCredentials] + ensureNetworks(work)
            }
            let operation = Operation.findVolumes(
                targets: work.needs.unnamedTargets(ofImage: fetch.volumes), mounted: work.needs.mountedTargets,
                image: fetch.imageID)
            return [.dropCredentials] + enter(.preparing(.findingVolumes, work), awaiting: operation)
        }
    }

    private mutating func takeVolumes(_ found: JSON, _ work: Preparation) -> [Effect] {
        var work = work
        let held = (found["Held"]?.array ?? []).compactMap(\.string)
        work.needs.mountVolumes(found["Volumes"]?.object ?? JSONObject(), held: held)
        work.result.volumeNotice = found["Notice"]?.string ?? ""
        work.result.keepsData = found["Kept"]?.bool == true
        work.result.sharesKeptVolume = found["Shared"]?.bool == true
        return ensureNetworks(work)
    }

    private mutating func ensureNetworks(_ work: Preparation) -> [Effect] {
        let recipes = work.needs.networks.map { joined in
            var plain = NetworkRecipe(joined.network)
            if work.needs.isForPodman { plain.dialect = .podman }
            return work.needs.recipes.first { $0.name == joined.network } ?? plain
        }
        return enter(.preparing(.ensuringNetworks, work), awaiting: .ensureNetworks(recipes))
    }

    private mutating func endProof(_ work: Preparation) -> [Effect] {
        state = .idle
        return [.reportPrepared(.success(work.result))]
    }

    private mutating func checkMounts(_ work: Preparation) -> [Effect] {
        guard work.needs.mounts != nil || work.needs.guardsBinds else { return createRecord(work) }
        return enter(.preparing(.checkingMounts, work), awaiting: .checkMounts(work.needs.mounts ?? []))
    }

    private mutating func takeSources(_ sources: JSON, _ work: Preparation) -> [Effect] {
        var work = work
        if let sources = sources.object { work.needs.replaceSources(sources) }
        return createVolumes((work.needs.mounts ?? []).filter { $0.type == .volume && !$0.source.isEmpty }[...], work)
    }

    private mutating func createVolumes(
        _ volumes: ArraySlice<Mount>, _ work: Preparation, isRetry: Bool = false
    ) -> [Effect] {
        guard let mount = volumes.first else { return createRecord(work) }
        let stage = PreparationStage.creatingVolume(mount, rest: volumes.dropFirst(), isRetry: isRetry)
        return enter(.preparing(stage, work), awaiting: .engine(.createVolume(mount)))
    }

    /// The record is written before the container is asked for, or the next daemon would not look for it (E1).
    private mutating func createRecord(_ work: Preparation) -> [Effect] {
        var first = ContainerRecord()
        first.boot = boot
        record = first
        state = .preparing(.creatingRecord, work)
        return [.createRecord(first)]
    }

    mutating func createContainer(_ work: Preparation, if isRecorded: Bool) -> [Effect] {
        guard isRecorded else { return failPreparation(.recordNotWritten) }
        let request = EngineRequest.createContainer(name: work.needs.name, body: work.needs.body)
        return enter(.preparing(.creatingContainer, work), awaiting: .engine(request))
    }

    private mutating func takeContainer(_ created: Result<String, EngineError>, _ work: Preparation) -> [Effect] {
        var work = work
        switch created {
        case .success(let id):
            work.result.containerID = id
            let further = work.needs.networks.filter { $0.network != work.needs.firstNetwork }
            return updateRecord { $0.id = id } + joinNetworks(further[...], work)
        case .failure(let error) where error.isNameTaken && !work.hasRemovedLeftover:
            // A container from an earlier attempt has the name. It is this task's, since the name contains its ID.
            work.hasRemovedLeftover = true
            return enter(.preparing(.removingLeftover, work), awaiting: .engine(.removeContainer(work.needs.name)))
        case .failure(let error): return failPreparation(.engine(error))
        }
    }

    private mutating func joinNetworks(_ networks: ArraySlice<NetworkAttachment>, _ work: Preparation) -> [Effect] {
        guard let next = networks.first else {
            state = .ready
            return [.reportPrepared(.success(work.result))]
        }
        let request = EngineRequest.connectContainer(
            work.result.containerID, next, address: work.needs.addresses[next.network])
        return enter(.preparing(.joiningNetwork(rest: networks.dropFirst()), work), awaiting: .engine(request))
    }

    private mutating func failPreparation(_ failure: PreparationFailure) -> [Effect] {
        state = .idle
        return [.reportPrepared(.failure(failure))]
    }
}
