import DockerJSON
import Model
import Text

extension ShownService {
    /// The service as Swarm's API answers it.
    ///
    /// - Parameter networks: at least those that its specs name, and those of its virtual addresses.
    package func apiJSON(networks: [Network], insertsDefaults: Bool, hasStatus: Bool) -> JSON {
        let service = service ?? Service()
        let spec = service.spec ?? ServiceSpec()
        var object = JSONObject(apiID: service.id.description, meta: service.meta)
        object.append(
            "Spec", spec.apiJSON(networks: networks, digest: service.imageDigest, insertsDefaults: insertsDefaults))
        if let previous = service.previousSpec {
            object.append(
                "PreviousSpec",
                previous.apiJSON(networks: networks, digest: service.previousImageDigest, insertsDefaults: false))
        }
        let addresses = service.virtualAddresses.map { held in
            let network = networks.first { $0.id == held.networkID } ?? Network()
            return JSON.members {
                $0.add("NetworkID", held.networkID.description)
                $0.add("Addr", network.apiText(ofAddress: held.address))
            }
        }
        let hasEndpoint = spec.usesDNSRoundRobin || !service.ports.isEmpty || spec.task?.networks.isEmpty == false
        object.add("Endpoint") {
            $0.append("Spec", hasEndpoint ? SpecWriter.api().endpointJSON(spec) : [:])
            $0.add("Ports", list: service.ports.map(SpecWriter.api().portJSON))
            $0.add("VirtualIPs", list: addresses)
        }
        if let status = service.updateStatus, status.state != .unspecified {
            object.add("UpdateStatus") {
                $0.add("State", status.state.dockerWord)
                $0.append("StartedAt", status.started.apiJSON)
                if status.completed != .zero { $0.append("CompletedAt", status.completed.apiJSON) }
                $0.add("Message", status.message)
            }
        } else if spec.job?.schedule.isEmpty == false {
            // The docker command would wait for tasks that come only with the schedule.
            object.add("UpdateStatus") {
                $0.add("State", UpdateState.completed.dockerWord)
                $0.append("StartedAt", (service.meta?.created ?? .zero).apiJSON)
                $0.append("CompletedAt", (service.meta?.created ?? .zero).apiJSON)
                $0.add("Message", "the job runs on its schedule")
            }
        }
        if hasStatus {
            object.add("ServiceStatus") {
                $0.append("RunningTasks", .clamped(running))
                $0.append("DesiredTasks", .clamped(desired))
                $0.append("CompletedTasks", .clamped(completed))
            }
        }
        if spec.job?.isFromLabels == false {
            let status = service.jobStatus ?? JobStatus()
            object.add("JobStatus") {
                $0.append("JobIteration", .version(status.iteration))
                $0.append("LastExecution", status.started.apiJSON)
            }
        }
        return .object(object)
    }
}

extension ServiceSpec {
    /// - Parameter digest: what the spec's image tag has resolved to; empty: nothing yet.
    func apiJSON(networks: [Network], digest: String, insertsDefaults: Bool) -> JSON {
        let writer = SpecWriter.api(
            insertsDefaults: insertsDefaults, spellings: Spellings(in: labels), digest: digest,
            networkID: networks.apiID(ofName:))
        return writer.serviceJSON(self)
    }
}
