import Bytes
import Meanings
import Model
import Reporting
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// What `secret report` says, to whom, and when it can't know.
@Suite struct SecretReportTests {
    private let team: Team

    init() throws { team = try Team() }

    private func report(as user: String? = nil, _ list: ListObjects = ListObjects()) throws -> SecretReport {
        guard case .report(let report)? = try team.must(.reportSecrets(list), as: user).result else {
            throw Failure(.invalid, "no report")
        }
        return report
    }

    private func row(_ name: String = "shop_key", ledger: [TaskID: [HeldVersion]] = [:]) throws -> ReportedSecret {
        var observed = Observations(tasks: ledger.mapValues { _ in TaskStatus { $0.state = .running } })
        (observed.ledger, observed.time) = (ledger, team.bench.manager.wallClock)
        let index = AccessIndex(team.store, at: observed.time)
        return SecretReporter(team.store, observed, for: .administrator(index))
            .row(of: try team.store.findSecret(name)).row
    }

    private func line(opened: UInt64, isWatched: Bool = true) throws -> [HeldVersion] {
        var line = HeldVersion()
        line.secretID = try team.store.findSecret("shop_key").id
        (line.opened, line.isWatched) = (opened, isWatched)
        if opened != 0 { line.openedAt = Timestamp(seconds: 77) }
        return [line]
    }

    @Test func `a user gets only their stack's secrets and uses, and no readers, leavers or audit head`() throws {
        try team.must(.secret("shop_extra", in: "shop") { $0.labels["note"] = "hidden-words" })
        try team.must(.service(Team.spec("outside", in: "") { $0.task?.program?.secrets = [.named("shop_key")] }))
        try team.startTask(of: "outside")
        try team.removeUser("lou")

        let (whole, viewed) = (try report(), try report(as: "vic"))
        #expect(whole.secrets.map(\.name) == ["mail_key", "shop_extra", "shop_key"])
        #expect(whole.audit == team.store.auditHead)
        #expect(whole.secrets.last?.uses == ["service outside", "service shop_web"])
        #expect(whole.secrets.last?.tasks == ["outside.1"])

        #expect(viewed.secrets.map(\.name) == ["shop_extra", "shop_key"])
        #expect(viewed.audit == nil)
        let key = try #require(viewed.secrets.last)
        #expect(key.uses == ["service shop_web", "others"])
        #expect(key.findings == ["never-rotated"])
        #expect([key.tasks, key.nodes, key.readers, key.leavers].allSatisfy { $0.isEmpty })
        #expect(viewed.secrets.first?.labels["note"] == nil)
        #expect(try report(as: "ann").secrets.first?.labels["note"] == "hidden-words")

        let guess = ListObjects { $0.filters = [Filter { ($0.key, $0.values) = ("label", ["note=hidden-words"]) }] }
        #expect(try report(as: "vic", guess).secrets.isEmpty)
        #expect(try report(guess).secrets.map(\.name) == ["shop_extra"])
    }

    @Test func `the readers are those of who-can, and a leaver counts until the value is replaced`() throws {
        try team.addUser("max", Permit(.deploy, on: "mail"))
        try team.addUser("all", Permit(.deploy, on: ""))
        try team.allow("mail", Allowance(.secret, "shop_key"))
        try team.removeUser("lou")
        let present = try team.readers(of: "shop_key").filter { !$0.value.isPast }.keys.sorted()
        #expect(present == ["all", "ann", "max"])
        #expect(try row().readers == present + ["root on m1", "root on m2", "root on m3"])
        #expect(try row().leavers == ["lou"])
        #expect(try row().findings == ["never-rotated", "known-to-leaver"])
        #expect(try row("mail_key").leavers == [])

        try team.replaceValue(of: "shop_key")
        #expect(try row().leavers == [])
        #expect(try row().findings == [])
    }

    @Test func `a task is flagged only if its node knows that it has opened nothing`() throws {
        let task = try team.startTask(of: "shop_web")
        #expect(try row().findings == ["never-rotated", "opens-unknown"])
        #expect(try row(ledger: [task: line(opened: 0, isWatched: false)]).findings.last == "opens-unknown")
        #expect(try row(ledger: [task: line(opened: 0)]).findings.last == "unopened")
        #expect(try row(ledger: [task: line(opened: 0)]).unopenedBy == ["shop_web.1"])
        #expect(try row(ledger: [task: line(opened: 1)]).findings == ["never-rotated"])
    }

    @Test func `an open after the rollout is known only from the tasks of that time`() throws {
        let task = try team.startTask(of: "shop_web")
        try team.replaceValue(of: "shop_key")
        #expect(try row().verified == Milestone.at(team.store.time))
        #expect(try row().retired == Milestone.notKnown)
        #expect(try row().opened == Milestone.notKnown)
        #expect(try row(ledger: [task: line(opened: 1)]).opened == Milestone.pending)
        #expect(try row(ledger: [task: line(opened: 1, isWatched: false)]).opened == Milestone.notKnown)
        #expect(try row(ledger: [task: line(opened: 2)]).opened == Milestone.at(Timestamp(seconds: 77)))

        team.endTask(task)
        let successor = try team.startTask(of: "shop_web")
        #expect(try row(ledger: [successor: line(opened: 2)]).opened == Milestone.notKnown)
    }

    @Test func `a value that no task tried, or that a task refused, is not called verified`() throws {
        try team.replaceValue(of: "shop_key")
        #expect(try row().verified == Milestone.skipped)
        #expect(try row().opened == Milestone.skipped)

        try team.startTask(of: "shop_web")
        let id = try team.must(.newValue(of: "shop_key")).rolloutID
        var progress = RolloutProgress()
        (progress.id, progress.state, progress.troubles) = (id, .completed, [TaskTrouble()])
        progress.revision = try #require(team.store.rollouts[id]?.meta?.revision)
        team.bench.manager.commit(.changeTasks(ChangeTasks { $0.rollouts = [progress] }))
        #expect(try row().version == 3)
        #expect(try row().verified == Milestone.skipped)
    }

    @Test func `a secret that is rolled back to its first value was never rotated`() throws {
        try team.replaceValue(of: "shop_key")
        let change = VersionChange { $0.rollback = true }
        try team.must(.replaceSecret(ReplaceSecret { ($0.reference, $0.change) = ("shop_key", change) }))
        #expect(try row().findings == ["never-rotated"])
        #expect(try row().rotated == Milestone.skipped)
    }

    @Test func `a service that is pinned to an earlier value is a finding`() throws {
        var pinned = SecretReference.named("shop_key")
        pinned.version = 1
        try team.must(.service(Team.spec("old", in: "") { $0.task?.program?.secrets = [pinned] }))
        #expect(try row().findings == ["never-rotated"])
        try team.replaceValue(of: "shop_key")
        #expect(try row().findings == ["older-pinned"])
    }

    @Test func `a long report comes in pages, which have each secret once`() throws {
        for number in 0..<600 { try team.must(.secret("key\(number)")) }
        var (request, pages) = (Request(), [Reply]())
        (request.operation, request.page) = (.reportSecrets(ListObjects()), .first)
        while request.page != .none {
            let page = try RequestPlanner(team.store).readList(request, Observations(), asked: .m1)
            pages.append(page)
            request.page = page.nextPage
        }
        guard case .report(let report)? = Reply(pages: pages, of: request.operation).result else {
            throw Failure(.invalid, "no report")
        }
        #expect(pages.count > 1)
        let expected: [String] = (0..<600).map { "key\($0)" }
        #expect(report.secrets.map(\.name) == expected + ["mail_key", "shop_key"])
    }
}
