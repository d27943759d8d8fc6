import Bytes
import Meanings
import Model
import Wire

/// Decides when a node looks for saved logins in the files of one running task, and which look is its answer.
///
/// The leader asks once after each rollout. While a file has a login, that file is read again and again, since a
/// notified program may yet rewrite it. A program that is just rewriting a file has emptied it for a moment. So a login
/// counts as gone from a file only if a second look, at all files, agrees.
///
/// A program that has read an old login from a file goes on using it after somebody has edited that file. So once a look has
/// found such a login, only the search at the task's end can let go of it. An entry point gets a moment to rewrite the file first.
package struct LoginWatch: Sendable {
    package private(set) var question: LoginSearch
    private var answer: LoginFindings?
    /// Whether the last look has missed a login that a file had.
    private var isInDoubt = false
    private var isAnswerOutdated = true
    /// The old logins that this task's files had when they were last seen.
    private var inUse: [FoundLogin] = []
    private var backoff = Backoff<Duration>(from: .seconds(1), upTo: .seconds(15))

    /// How long all files are searched. A task's successor waits for the search at its end, so that one is short.
    package static let budget = Duration.seconds(3)
    package static let budgetAtEnd = Duration.milliseconds(400)

    /// How long an entry point may take to rewrite a file with a login. A rollout watches a new task for as long by default.
    private static let startTime = Duration.seconds(5)

    /// - Parameter inUse: for an adopted task, the old logins that an earlier agent has found.
    package init(_ question: LoginSearch, inUse: [FoundLogin] = []) {
        self.question = question
        self.inUse = inUse
    }

    package mutating func ask(_ new: LoginSearch) {
        guard exchange(&question, with: new) != new else { return }
        isAnswerOutdated = true
        backoff.reset()
    }

    /// The time until the next look; `nil`: none is needed.
    ///
    /// - Parameter age: for how long the task has been running.
    package mutating func takePause(age: Duration) -> Duration? {
        guard question.round != 0 else { return nil }
        if isInDoubt { return .seconds(1) }
        if exchange(&isAnswerOutdated, with: false) {
            return question.remembered.isEmpty ? .zero : max(.zero, Self.startTime - age)
        }
        return answer?.round != question.round || !expected.isEmpty ? backoff.takePause() : nil
    }

    /// The time for files other than `paths` in the next look.
    package var budget: Duration { isInDoubt || answer?.round != question.round ? Self.budget : .zero }

    /// The files that each look reads.
    package var paths: [String] { Array(Set(expected.map(\.path)).sorted().prefix(LoginFindings.mostRemembered)) }

    private var expected: [FoundLogin] { question.remembered + (answer?.found ?? []).filter(isSought) }

    private func isSought(_ found: FoundLogin) -> Bool {
        question.logins.contains { $0.secretID == found.secretID && $0.version == found.version }
    }

    /// Takes the result of a look that began while `asked` was the question.
    ///
    /// - Parameter given: the versions that the task has now.
    /// - Returns: the answer for the leader; `nil`: there is none yet.
    package mutating func recordLook(
        _ found: LoginFindings?, for asked: LoginSearch, given: [SourceVersion]
    )
        -> LoginFindings?
    {
        guard var found, asked == question else { return nil }
        let lasting = inUse.filter { isSought($0) && !$0.isAmong(given) }
        found.found = lasting + found.found.filter { new in !lasting.contains { $0.path == new.path } }
        let hasLostLogin = expected.contains { found.reread.contains($0.path) && !found.found.contains($0) }
        isInDoubt = hasLostLogin && !isInDoubt
        guard !isInDoubt else { return nil }
        inUse = found.found.oldLogins(beside: given)
        answer = found.answering(asked)
        return answer
    }
}

extension LoginFindings {
    /// A runner's findings as the answer to a question.
    package func answering(_ question: LoginSearch, isFinal: Bool = false) -> LoginFindings {
        var answer = self
        answer.round = question.round
        answer.searched = question.logins.map { SourceVersion(.secret($0.secretID), $0.version) }
        answer.isFinal = isFinal
        return answer
    }
}

extension FoundLogin {
    fileprivate func isAmong(_ versions: [SourceVersion]) -> Bool {
        versions.contains { $0.secretID == secretID && $0.version == version }
    }
}

extension [FoundLogin] {
    /// The findings in files that lack the version which the task has been given.
    package func oldLogins(beside given: [SourceVersion]) -> [FoundLogin] {
        filter { found in !contains { $0.path == found.path && $0.secretID == found.secretID && $0.isAmong(given) } }
    }
}
