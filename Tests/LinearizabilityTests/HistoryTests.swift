import Linearizability
import Testing

/// Handwritten histories, in the notation of `History.init(_:)`; each wrong one has a single wrong answer.
@Suite struct HistoryTests {
    struct Case: CustomTestStringConvertible, Sendable {
        let testDescription: String
        let line: String
        init(_ name: String, _ line: String) {
            testDescription = name
            self.line = line
        }
    }

    private static let made = "a:create a=1@5 "
    private static let updated = "a:create a=1@5 a:update a=2@7 "

    static let right = [
        Case("nothing", ""),
        Case("a read before anything was made", "a:read a=absent"),
        Case("one after the other", updated + "b:read b=2@7 b:remove b=gone@9 a:read a=absent"),
        Case("a read during an update may see the old version", made + "a:update b:read b=1@5 a=2@7"),
        Case("a read during an update may see the new version", made + "a:update b:read b=2@7 a=2@7"),
        Case("reads during an update may advance", made + "a:update b:read b=1@5 b:read b=2@7 a=2@7"),
        Case("two updates at once, answered the other way round", made + "a:update b:update a=3@8 b=2@7"),
        Case("two clients create, and one is refused", "a:create b:create b=1@5 a=refused"),
        Case("two clients create, and one removes in between", "a:create b:create b=1@5 b:remove b=gone@6 a=1@7"),
        Case("an update that expects the current revision", made + "b:update@5 b=2@6"),
        Case("an update that expects an old revision", updated + "b:update@5 b=refused"),
        Case("of two updates that expect one revision, one is refused", made + "a:update@5 b:update@5 b=2@8 a=refused"),
        Case("versions restart after a removal", updated + "a:remove a=gone@9 a:create a=1@11 b:read b=1@11"),
        Case("a lost update that happened", made + "a:update a=lost b:read b=2@9"),
        Case("a lost update that did not happen", made + "a:update a=lost b:read b=1@5 b:update b=2@9"),
        Case("a lost update that happens late", made + "a:update a=lost b:read b=1@5 b:read b=2@9 b:update b=3@10"),
        Case("a lost update whose revision stays unknown", made + "a:update a=lost b:update b=3@9 b:read b=3@9"),
        Case("two lost updates, of which one happened", made + "a:update a=lost a:update a=lost b:read b=2@9"),
        Case("a lost removal that happened", made + "a:remove a=lost b:read b=absent b:create b=1@9"),
        Case("a lost creation, then a refused one", "a:create a=lost a:create a=refused b:read b=1@4"),
        Case("a lost removal between two creations", made + "a:remove a=lost b:create b=1@9 b:read b=1@9"),
        Case("a lost update that expects a revision", made + "a:update@5 a=lost b:read b=2@6 b:update@6 b=3@7"),
        Case("an update that was never answered", made + "a:update b:read b=2@6 b:read b=2@6"),
        Case("an update that is refused because of a concurrent one", made + "b:update@5 a:update a=2@6 b=refused"),
    ]

    static let wrong = [
        Case("a stale read", updated + "b:read b=1@5"),
        Case("a stale read of a secret that is gone", made + "a:remove a=gone@6 b:read b=1@5"),
        Case("a stale absence", made + "b:read b=absent"),
        Case("a lost update", updated + "b:update b=2@9"),
        Case("a lost update that a read shows", updated + "b:update b=3@9 a:read a=2@7"),
        Case("a lost creation", made + "b:create b=1@9"),
        Case("a read of a version that was never written", made + "b:read b=2@6"),
        Case("a read of a revision that was never written", made + "b:read b=1@6"),
        Case("a read before the creation was asked for", "b:read b=1@5 a:create a=1@5"),
        Case("a version given twice", made + "a:update b:update a=2@7 b=2@8"),
        Case("a version left out", made + "a:update a=3@7"),
        Case("a revision given twice", made + "a:update a=2@7 b:update b=3@7"),
        Case("revisions that fall", made + "a:update a=2@9 b:update b=3@8"),
        Case("an unanswered update that is seen, then unseen", made + "a:update a=lost b:read b=2@9 b:read b=1@5"),
        Case("an unanswered removal seen, and then not", made + "a:remove a=lost b:read b=absent b:read b=1@5"),
        Case("an unanswered update that happens twice", made + "a:update a=lost b:read b=2@9 b:read b=3@10"),
        Case("an unanswered update with two revisions", made + "a:update a=lost b:read b=2@9 b:read b=2@10"),
        Case("reads that go back during an update", made + "a:update b:read b=2@7 b:read b=1@5 a=2@7"),
        Case("reads of two clients that go back", made + "a:update b:read b=2@7 c:read c=1@5 a=2@7"),
        Case("a read that sees two updates in another order", made + "a:update b:update a=2@7 b=3@8 c:read c=3@7"),
        Case("an accepted update that expects an old revision", updated + "b:update@5 b=3@9"),
        Case("a refused update that expects the current revision", updated + "b:update@7 b=refused"),
        Case("two accepted updates that expect one revision", made + "a:update@5 b:update@5 a=2@7 b=3@8"),
        Case("an update of a removed secret", made + "a:remove a=gone@6 b:update b=2@7"),
        Case("versions that continue after a removal", made + "a:remove a=gone@6 a:create a=2@7"),
        Case("a removal that happens twice", made + "a:remove b:remove a=gone@6 b=gone@7"),
        Case("a refused creation of an absent secret", "a:create a=refused"),
        Case("an unanswered update that takes effect at a stale revision", updated + "b:update@5 b=lost a:read a=3@9"),
    ]

    @Test(arguments: right) func `a linearizable history is accepted`(_ history: Case) {
        #expect(History(history.line).verdict() == .linearizable)
    }

    @Test(arguments: wrong) func `a history that is not linearizable is a contradiction`(_ history: Case) {
        guard case .contradiction = History(history.line).verdict() else {
            Issue.record("\(history.line) was explained")
            return
        }
    }

    @Test func `a contradiction names the secret, the answer and the state before it`() {
        guard case .contradiction(let what) = History(Self.updated + "b:read b=1@5").verdict() else {
            Issue.record("a stale read was explained")
            return
        }
        #expect(what.hasPrefix("s: no order of the requests explains an answer"))
        #expect(what.contains("client 98, 5–6: read: version 1 at revision 5\nbefore it: version 2 at revision 7"))
    }

    @Test func `each secret is checked separately`() {
        var history = History()
        for name in ["one", "two"] {
            history.recordAnswer(history.recordRequest(name, client: 1, .create), .present(version: 1, revision: 5))
        }
        #expect(history.verdict() == .linearizable)
        history.recordAnswer(history.recordRequest("two", client: 1, .read), .absent)
        guard case .contradiction(let what) = history.verdict() else {
            Issue.record("a stale absence was explained")
            return
        }
        #expect(what.hasPrefix("two:"))
    }
}
