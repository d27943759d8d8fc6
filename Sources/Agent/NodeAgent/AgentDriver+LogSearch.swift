import Bytes
import Masking
import Meanings
import Model
import Platform
import Wire
import Worker

/// The tasks whose logs are to be searched next. One log is read at a time, so that many starts don't flood the engine.
struct LogSearches {
    var due: ArraySlice<TaskID> = []
    var isReading = false
}

// MARK: - Values in the tasks' logs

extension AgentDriver {
    /// Begins a search when a task runs with values, and again when it gets others.
    func followLogSearch(of id: TaskID) {
        guard let held = agent.task(id), held.phase == .running, held.task.kind != .grant else { return }
        if driven[id]?.logSearch == nil {
            guard held.values.contains(where: { $0.value.count >= SearchedValues.shortestBytes }) else { return }
            driven[id]?.logSearch = LogSearch(of: held)
        } else if driven[id]?.logSearch?.followVersions(of: held, at: environment.time.wallClock) != true {
            return
        }
        scheduleLook(at: id)
    }

    /// Searches the last lines of a program that has ended by itself, while the node still has its values.
    func endLogSearch(of id: TaskID) {
        driven[id]?.logSearchTimer.take()?.cancel()
        guard let search = driven[id]?.logSearch.take(), let held = agent.task(id), !held.isStopping
        else { return }
        searchLog(of: held, LogSearch.lastLines, atMost: LogSearch.budgetBytes, after: .zero) { [weak self] look in
            self?.reportLogged(search.found + look.found, by: id)
        }
    }

    private func scheduleLook(at id: TaskID) {
        driven[id]?.logSearchTimer.take()?.cancel()
        guard let pause = driven[id]?.logSearch?.takePause() else { return }
        driven[id]?.logSearchTimer = environment.time.after(pause) { [weak self] in
            self?.driven[id]?.logSearchTimer = nil
            self?.logSearches.due.append(id)
            self?.takeNextLook()
        }
    }

    private func takeNextLook() {
        while !isShut, !logSearches.isReading, let id = logSearches.due.popFirst() {
            guard let search = driven[id]?.logSearch, let held = agent.task(id) else { continue }
            // After a restart, the values arrive one by one.
            guard search.bytesLeft > 0, held.hasShownValues else {
                finishLook(at: id)
                continue
            }
            logSearches.isReading = true
            searchLog(of: held, search.query, atMost: search.bytesLeft, after: search.countedUntil) {
                [weak self] look in
                guard let self else { return }
                driven[id]?.logSearch?.recordLook(look)
                finishLook(at: id)
                environment.time.atEndOfTurn { [weak self] in
                    self?.logSearches.isReading = false
                    self?.takeNextLook()
                }
            }
        }
    }

    /// All findings are reported each time, since a report may be lost, or reach a leader that can't record it yet.
    private func finishLook(at id: TaskID) {
        reportLogged(driven[id]?.logSearch?.found ?? [], by: id)
        if driven[id]?.logSearchTimer == nil { scheduleLook(at: id) }
    }

    private func reportLogged(_ values: [LoggedValue], by id: TaskID) {
        guard !values.isEmpty else { return }
        noteLoggedValue(of: id)
        stepAgent(.runner(id, .logged(values)))
    }

    /// - Parameter counted: earlier lines don't count against `limit`.
    private func searchLog(
        of held: HeldTask, _ query: LogQuery, atMost limit: Int, after counted: Timestamp,
        done: @escaping (LogSearch.Look) -> Void
    ) {
        let id = held.task.id
        let values = held.values
        var searched: SearchedValues?
        var finders = [ValueFinder(), ValueFinder()]
        var origins: [SearchedValues.Origin] = []
        var look = LogSearch.Look()
        readLog(of: id, query) { lines in
            // A silent task needs no forms.
            guard !lines.isEmpty else { return true }
            let forms = searched ?? SearchedValues(values.map { SearchedValues.Value($0.value) })
            searched = forms
            for line in lines {
                finders[line.stream].appendLine(line.data)
                if counted == .zero || line.time > counted { look.newBytes += line.data.count + 1 }
                look.lastLine = max(look.lastLine, line.time)
            }
            let found = finders.indices.flatMap { finders[$0].newMatches(of: forms) }.compactMap(\.origin)
            for origin in found where !origins.contains(origin) { origins.append(origin) }
            return look.newBytes < limit && finders[0].end + finders[1].end < 2 * LogSearch.budgetBytes
        } done: { failure in
            look.isComplete = failure == nil
            look.found = origins.map { origin in
                var value = LoggedValue()
                value.taskID = id
                value.secretID = values[origin.value].secretID
                value.version = values[origin.value].version
                value.isWhole = origin.isWhole
                return value
            }
            done(look)
        }
    }
}
