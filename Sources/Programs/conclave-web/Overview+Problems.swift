import Meanings
import Metrics
import Model

/// The cluster's list of problems, as the page shows it.
extension Overview {
    func findProblems() -> [Notice] {
        let incomplete = [.leader, .standby, .worker].contains(sample.state) ? sample.failure : nil
        let omitted = sample.cluster?.omittedProblems ?? 0
        return sample.problems.map(notice)
            + (omitted == 0 ? [] : [Notice(tone: .warning, text: "\(omitted) more problems of these codes")])
            + (incomplete.map { [Notice(tone: .warning, text: "this page is incomplete: \($0.message)")] } ?? [])
    }

    func problem(_ codes: ProblemCode..., of shown: ShownService) -> Problem? {
        serviceProblems[shown.service?.id.description ?? ""]?.first { $0.knownCode.map(codes.contains) == true }
    }

    private func notice(_ problem: Problem) -> Notice {
        let object = problem.object ?? .cluster
        let kind = object.kind == Workload.Kind.job.rawValue ? "service" : object.kind
        return Notice(
            tone: problem.accepted ? .plain : problem.severity == .critical ? .bad : .warning, text: problem.sentence,
            advice: problem.advice,
            link: ["service", "grant", "secret", "config"].contains(kind)
                ? Subject(kind: kind, name: object.name) : nil,
            code: problem.code, since: ago(problem.since), isAccepted: problem.accepted)
    }
}
