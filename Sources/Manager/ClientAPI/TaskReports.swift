import ManagerState
import Model
import Store

/// The running state is not stored, so a new leader would show a running task as assigned until its node reports.
struct TaskReports {
    /// How long a new leader withholds states that agents have yet to report. Those that can reach it take less.
    static let settlingTime = Duration.seconds(3)

    private let settled: Moment

    init(leaderSince: Moment) { settled = leaderSince + Self.settlingTime }

    /// Whether it is worth waiting for a node that has tasks.
    func areAwaited(_ view: some ManagerView) -> Bool {
        view.now < settled
            && view.store.nodes.contains { id, _ in
                view.presence(of: id) == .awaited && view.store.tasks(on: id).contains(where: \.isActive)
            }
    }
}
