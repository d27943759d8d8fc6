import Causes
import Meanings
import Metrics
import Model
import Text

/// The actions that a user's own console offers for an object. The managers still authorize each one.
extension Overview {
    private func has(_ role: UserRole, on stack: String) -> Bool {
        isOwn && isLed && (sample.own?.limitingPermits?.contains { $0.role >= role && $0.covers(stack) } ?? true)
    }

    func showsLogs(of subject: Subject) -> Bool {
        guard
            let stack = subject.kind == "stack" ? subject.name : service(subject).map({ $0.service?.meta?.stack ?? "" })
        else { return false }
        return isOwn && isLed && sample.own?.showsLogs(of: stack) == true
    }

    func showsLastOutput(of shown: ShownService) -> Bool {
        isOwn && isLed && sample.own?.showsLastOutput(of: shown.service) == true
    }

    func actions(for subject: Subject) -> [JSON] {
        if let service = service(subject)?.service {
            return has(.operate, on: service.meta?.stack ?? "") ? actions(for: service) : []
        }
        guard let object = sample.sources.first(where: { Subject($0.object) == subject })?.object,
            has(.operate, on: object.meta?.stack ?? "")
        else { return [] }
        let rollout = sample.rollouts.compactMap(\.rollout).first { $0.id == object.standing?.rolloutID }
        return ((object as? Secret).map(actions) ?? []) + (rollout.map { actions(for: $0, of: object) } ?? [])
    }

    private func actions(for service: Service) -> [JSON] {
        let name = service.name
        guard !service.isStopped else { return [] }
        guard service.kind != .job else {
            return [Action(verb: .restart, name: name).json("Run again", asking: "Run job \(name) again?")]
        }
        let scale = service.spec?.replicated.map {
            Action(verb: .scale, name: name, replicas: $0.replicas).json(
                "Scale", asking: "Scale \(name) to how many tasks?")
        }
        return (scale.map { [$0] } ?? []) + [
            Action(verb: .restart, name: name).json("Restart", asking: "Replace all tasks of \(name)?")
        ] + rollback(of: service)
    }

    private func rollback(of service: Service) -> [JSON] {
        guard service.previousSpec != nil, has(.deploy, on: service.meta?.stack ?? "") else { return [] }
        let question = "Return \(service.name) to its previous spec? Its secrets and configs keep their versions."
        let action = Action(verb: .rollback, name: service.name, revision: service.meta?.specRevision ?? .zero)
        return [action.json("Roll back", asking: question)]
    }

    private func actions(for secret: Secret) -> [JSON] {
        guard secret.spec?.driver != nil || !secret.hook.isEmpty || secret.rotationSpec.isScheduled else { return [] }
        return [
            Action(verb: .rotate, name: secret.name).json(
                "Rotate", asking: "Give \(secret.name) a new value, and roll it out?")
        ]
    }

    private func actions(for rollout: Rollout, of object: any Versioned) -> [JSON] {
        guard rollout.state.isForward else { return [] }
        let id = rollout.id.description
        let what = "the rollout of \(object.name)"
        let abort = Action(verb: .abort, name: id).json("Abort", asking: "Roll back \(what)?")
        switch rollout.state {
        case .staged:
            let begin = Action(verb: .resume, name: id).json("Begin", asking: "Begin \(what)?")
            return (has(.deploy, on: object.meta?.stack ?? "") ? [begin] : []) + [abort]
        case .paused: return [Action(verb: .resume, name: id).json("Resume", asking: "Resume \(what)?"), abort]
        default: return [Action(verb: .pause, name: id).json("Pause", asking: "Pause \(what)?"), abort]
        }
    }
}
