import Meanings
import Model
import Testing
import Wire

@testable import Worker

struct LoginWatchTests {
    private static let old = SourceVersion(.secret(SecretID(high: 1, low: 1)), 1)
    private static let saved = FoundLogin(old, in: "/data/app.ini")

    private func question(round: UInt64, remembering: [FoundLogin] = []) -> LoginSearch {
        LoginSearch {
            $0.round = round
            $0.remembered = remembering
            $0.logins = [SoughtLogin { ($0.secretID, $0.version) = (Self.old.secretID, 1) }]
        }
    }

    private func findings(_ found: [FoundLogin]) -> LoginFindings {
        LoginFindings { ($0.found, $0.reread) = (found, [Self.saved.path]) }
    }

    @Test func `a running task is searched once for each round, and not without one`() {
        var watch = LoginWatch(question(round: 0))
        #expect(watch.takePause() == nil)
        watch.ask(question(round: 3))
        #expect(watch.takePause() == .zero)
        #expect(watch.budget == LoginWatch.budget)
        #expect(watch.recordLook(LoginFindings(), for: question(round: 3))?.searched == [Self.old])
        #expect(watch.takePause() == nil)
        watch.ask(question(round: 5))
        #expect(watch.takePause() == .zero)
        #expect(watch.budget == LoginWatch.budget)
    }

    @Test func `a file with a login is read again and again, without the other files`() {
        var watch = LoginWatch(question(round: 3))
        _ = watch.takePause()
        #expect(watch.recordLook(findings([Self.saved]), for: question(round: 3))?.found == [Self.saved])
        #expect((0..<6).map { _ in watch.takePause() } == [1, 2, 4, 8, 15, 15].map { .seconds($0) })
        #expect(watch.budget == .zero && watch.paths == [Self.saved.path])
    }

    @Test(arguments: [true, false])
    func `a login has left a file only if a second look agrees`(isBack: Bool) {
        let asked = question(round: 3, remembering: [Self.saved])
        var watch = LoginWatch(asked)
        _ = watch.takePause()
        #expect(watch.recordLook(findings([]), for: asked) == nil)
        #expect(watch.takePause() == .seconds(1))
        #expect(watch.budget == LoginWatch.budget)
        let found = isBack ? [Self.saved] : []
        #expect(watch.recordLook(findings(found), for: asked)?.found == found)
    }

    @Test func `a failed look, or one for an earlier question, is no answer and is repeated`() {
        var watch = LoginWatch(question(round: 3))
        _ = watch.takePause()
        #expect(watch.recordLook(nil, for: question(round: 3)) == nil)
        #expect(watch.takePause() == .seconds(1))
        watch.ask(question(round: 5))
        #expect(watch.recordLook(LoginFindings(), for: question(round: 3)) == nil)
        #expect(watch.takePause() == .zero)
    }
}
