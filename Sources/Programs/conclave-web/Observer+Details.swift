import Causes
import Client
import DockerJSON
import Meanings
import Metrics
import Model
import Wire

/// What only the nodes know of one service's tasks.
struct ServiceDetails {
    struct Usage {
        var sample: TaskUsage
        /// Of one core, since the sample before; `nil`: there was none.
        var percent: Double?
    }

    var outputs: [TaskID: LastOutput] = [:]
    var usages: [TaskID: Usage] = [:]
}

extension Observer {
    /// The page shows no more tasks without paging.
    private static let mostMeasured = 100

    /// Asks the nodes at most every two seconds, and about a task that has ended only once.
    func readDetails(of shown: ShownService, in overview: Overview) -> ServiceDetails {
        let id = shown.service?.id ?? .none
        let earlier = details?.service == id ? details : nil
        if let earlier, .now < earlier.until { return earlier.value }
        var found = ServiceDetails()
        if overview.showsLastOutput(of: shown) {
            for cause in overview.causes(of: shown) where cause.hasProgram {
                let task = cause.task.id
                let kept = earlier?.ended.contains(task) == true ? earlier?.value.outputs[task] : nil
                found.outputs[task] = kept ?? (try? client.lastOutputs(of: [task]).first)
            }
        }
        let tasks = (overview.tasksByService[id] ?? []).compactMap(\.task)
        let running = tasks.filter { $0.status?.hasProgram == true }.prefix(Self.mostMeasured).map(\.id)
        for (task, sample) in zip(running, (try? client.usage(of: running)) ?? []) {
            let percent = earlier?.value.usages[task].flatMap { sample.percent(since: $0.sample) }
            found.usages[task] = ServiceDetails.Usage(sample: sample, percent: percent)
        }
        details = (id, found, Set(tasks.filter(\.hasEnded).map(\.id)), .now + .seconds(2))
        return found
    }
}
