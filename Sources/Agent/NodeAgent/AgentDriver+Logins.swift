import Meanings
import Model
import Platform
import Wire
import Worker

/// The running tasks whose files are to be searched next. One is searched at a time, so that each gets as far in its time.
struct LoginLooks {
    var due: ArraySlice<TaskID> = []
    var isLooking = false
}

// MARK: - Logins that tasks have saved in files

extension AgentDriver {
    /// After this time a look counts as failed, as on a network file system whose server is away.
    private static let longestLook = Duration.seconds(10)
    private static let longestLookAtEnd = Duration.seconds(3)

    func watchLogins(_ question: LoginSearch) {
        guard let phase = agent.task(question.taskID)?.phase, phase != .cleaning, phase != .cleaned else { return }
        let entry = drive(question.taskID)
        if entry.loginWatch == nil {
            let earlier = agent.task(question.taskID)?.status.loginFindings?.found ?? []
            entry.loginWatch = LoginWatch(
                question, inUse: earlier.oldLogins(beside: shownVersions(of: question.taskID)))
        }
        entry.loginWatch?.ask(question)
        scheduleLoginLook(at: question.taskID)
    }

    func scheduleLoginLook(at id: TaskID) {
        guard let entry = driven[id], agent.task(id)?.phase == .running, !entry.isSearched else { return }
        let now = environment.time.wallClock
        let age = Duration.milliseconds((entry.since?.at ?? now).milliseconds(until: now))
        guard let pause = entry.loginWatch?.takePause(age: age) else { return }
        entry.loginTimer?.cancel()
        entry.loginTimer = environment.time.after(pause) { [weak self] in
            guard let self, !isShut, !loginLooks.due.contains(id) else { return }
            loginLooks.due.append(id)
            takeNextLoginLook()
        }
    }

    private func takeNextLoginLook() {
        while !isShut, !loginLooks.isLooking, let id = loginLooks.due.popFirst() {
            guard let entry = driven[id], let watch = entry.loginWatch, !entry.isSearched else { continue }
            loginLooks.isLooking = true
            let look = LoginLook(
                for: watch.question.logins, rereading: watch.paths, budget: watch.budget)
            searchLogins(look, in: id, within: Self.longestLook) { [self] found in
                let answer = entry.loginWatch?.recordLook(
                    found, for: watch.question, given: shownVersions(of: id))
                if let answer { stepAgent(.runner(id, .searched(answer))) }
                scheduleLoginLook(at: id)
                loginLooks.isLooking = false
                takeNextLoginLook()
            }
        }
    }

    private func shownVersions(of id: TaskID) -> [SourceVersion] {
        (agent.task(id)?.files.shown ?? []).map { SourceVersion($0.source, $0.version) }
    }

    /// Searches the files of a task whose program has ended, before the end is reported. The answer then travels with that
    /// report, and no login can end between the two.
    func searchLogins(afterEndOf id: TaskID, done: @escaping () -> Void) {
        guard let watch = driven[id]?.loginWatch.take() else { return done() }
        let look = LoginLook(
            for: watch.question.logins, rereading: watch.paths, budget: LoginWatch.budgetAtEnd)
        searchLogins(look, in: id, within: Self.longestLookAtEnd) { [self] found in
            if let found { stepAgent(.runner(id, .searched(found.answering(watch.question, isFinal: true)))) }
            done()
        }
    }

    /// A look that is late goes on in its thread. No further one is begun for that task until it has returned.
    private func searchLogins(
        _ look: LoginLook, in id: TaskID, within limit: Duration, done: @escaping (LoginFindings?) -> Void
    ) {
        var pending = Optional(done)
        let entry = drive(id)
        let timer = environment.time.after(limit) { [weak self] in if self?.isShut == false { pending.take()?(nil) } }
        entry.isSearched = true
        runner(of: id).searchLogins(look, in: id) { [weak self] found in
            timer.cancel()
            entry.isSearched = false
            guard let self, !isShut else { return }
            if let done = pending.take() { done(found) } else { scheduleLoginLook(at: id) }
        }
    }
}
