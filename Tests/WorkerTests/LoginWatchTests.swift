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
        #expect(watch.takePause(age: .seconds(9)) == nil)
        watch.ask(question(round: 3))
        #expect(watch.takePause(age: .seconds(9)) == .zero)
        #expect(watch.budget == LoginWatch.budget)
        #expect(
            watch.recordLook(LoginFindings(), for: question(round: 3), given: [])?.searched == [Self.old])
        #expect(watch.takePause(age: .seconds(9)) == nil)
        watch.ask(question(round: 5))
        #expect(watch.takePause(age: .seconds(9)) == .zero)
        #expect(watch.budget == LoginWatch.budget)
    }

    @Test func `a file with a login is read again and again, without the other files`() {
        var watch = LoginWatch(question(round: 3))
        _ = watch.takePause(age: .seconds(9))
        #expect(
            watch.recordLook(findings([Self.saved]), for: question(round: 3), given: [])?.found == [
                Self.saved
            ])
        #expect((0..<6).map { _ in watch.takePause(age: .seconds(9)) } == [1, 2, 4, 8, 15, 15].map { .seconds($0) })
        #expect(watch.budget == .zero && watch.paths == [Self.saved.path])
    }

    @Test(arguments: [true, false])
    func `a login has left a file only if a second look agrees`(isBack: Bool) {
        let asked = question(round: 3, remembering: [Self.saved])
        var watch = LoginWatch(asked)
        _ = watch.takePause(age: .seconds(9))
        #expect(watch.recordLook(findings([]), for: asked, given: []) == nil)
        #expect(watch.takePause(age: .seconds(9)) == .seconds(1))
        #expect(watch.budget == LoginWatch.budget)
        let found = isBack ? [Self.saved] : []
        #expect(watch.recordLook(findings(found), for: asked, given: [])?.found == found)
    }

    @Test func `a program that has run with an old login keeps it, although its file was edited`() {
        let new = SourceVersion(Self.old.source, 2)
        let edited = findings([FoundLogin(new, in: Self.saved.path)])
        let asked = question(round: 3, remembering: [Self.saved])
        var watch = LoginWatch(asked)
        _ = watch.recordLook(findings([Self.saved]), for: asked, given: [new])
        for _ in 0..<3 {
            #expect(watch.recordLook(edited, for: asked, given: [new])?.found == [Self.saved])
        }
    }

    @Test func `an entry point gets a moment to rewrite a file that had a login`() {
        var known = LoginWatch(question(round: 3, remembering: [Self.saved]))
        var clean = LoginWatch(question(round: 3))
        #expect(known.takePause(age: .seconds(1)) == .seconds(4))
        #expect(clean.takePause(age: .seconds(1)) == .zero)
    }

    @Test func `a notified program may replace the login in its file at any age`() {
        let new = SourceVersion(Self.old.source, 2)
        let edited = findings([FoundLogin(new, in: Self.saved.path)])
        let asked = question(round: 3)
        var watch = LoginWatch(asked)
        _ = watch.recordLook(findings([Self.saved]), for: asked, given: [Self.old])
        _ = watch.recordLook(edited, for: asked, given: [new])
        #expect(watch.recordLook(edited, for: asked, given: [new])?.found == edited.found)
    }

    @Test func `a failed look, or one for an earlier question, is no answer and is repeated`() {
        var watch = LoginWatch(question(round: 3))
        _ = watch.takePause(age: .seconds(9))
        #expect(watch.recordLook(nil, for: question(round: 3), given: []) == nil)
        #expect(watch.takePause(age: .seconds(9)) == .seconds(1))
        watch.ask(question(round: 5))
        #expect(watch.recordLook(LoginFindings(), for: question(round: 3), given: []) == nil)
        #expect(watch.takePause(age: .seconds(9)) == .zero)
    }
}
