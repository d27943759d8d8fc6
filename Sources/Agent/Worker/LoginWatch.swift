import Bytes
import Meanings
import Model
import Wire

/// Decides when a node looks for saved logins in the files of one running task, and which look is its answer.
///
/// The leader asks once after each rollout. While a file has a login, that file is read again and again, since the login must
/// end when its owner has edited the file. A program that is just rewriting a file has emptied it for a moment. So a login
/// counts as gone from a file only if a second look, at all files, agrees.
package struct LoginWatch: Sendable {
    package private(set) var question: LoginSearch
    private var answer: LoginFindings?
    /// Whether the last look has missed a login that a file had.
    private var isInDoubt = false
    private var isAnswerOutdated = true
    private var backoff = Backoff<Duration>(from: .seconds(1), upTo: .seconds(15))

    /// How long all files are searched. A task's successor waits for the search at its end, so that one is short.
    package static let budget = Duration.seconds(3)
    package static let budgetAtEnd = Duration.milliseconds(400)

    package init(_ question: LoginSearch) { self.question = question }

    package mutating func ask(_ new: LoginSearch) {
        guard exchange(&question, with: new) != new else { return }
        isAnswerOutdated = true
        backoff.reset()
    }

    /// The time until the next look; `nil`: none is needed.
    package mutating func takePause() -> Duration? {
        guard question.round != 0 else { return nil }
        if isInDoubt { return .seconds(1) }
        if exchange(&isAnswerOutdated, with: false) { return .zero }
        return answer?.round != question.round || !expected.isEmpty ? backoff.takePause() : nil
    }

    /// The time for files other than `paths` in the next look.
    package var budget: Duration { isInDoubt || answer?.round != question.round ? Self.budget : .zero }

    /// The files that each look reads.
    package var paths: [String] { Array(Set(expected.map(\.path)).sorted().prefix(LoginFindings.mostRemembered)) }

    private var expected: [FoundLogin] {
        question.remembered
            + (answer?.found ?? []).filter { found in
                question.logins.contains { $0.secretID == found.secretID && $0.version == found.version }
            }
    }

    /// Takes the result of a look that began while `asked` was the question.
    ///
    /// - Returns: the answer for the leader; `nil`: there is none yet.
    package mutating func recordLook(_ found: LoginFindings?, for asked: LoginSearch) -> LoginFindings? {
        guard let found, asked == question else { return nil }
        let hasLostLogin = expected.contains { found.reread.contains($0.path) && !found.found.contains($0) }
        isInDoubt = hasLostLogin && !isInDoubt
        guard !isInDoubt else { return nil }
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
