import Meanings
import Model
import Testing

@testable import Worker

struct OpenJudgeTests {
    private let file = [SourceVersion(.secret(SecretID(high: 1, low: 1)), 2)]

    @Test(
        arguments: [
            (nil, .own, .counts), (.check, .own, .counts), (.other, .own, .counts), (nil, .visitor, .ignored),
            (.check, .visitor, .ignored), (.other, .visitor, .ignored), (.onChange, .visitor, .counts),
            (nil, .gone, .countsWithoutStrangers), (.other, .gone, .ignored), (.onChange, .gone, .counts),
        ] as [(OpenJudge.Visit?, Opener, OpenJudge.Verdict)])
    func `the task's processes and its on-change command count, and checks and exec do not`(
        visit: OpenJudge.Visit?, opener: Opener, verdict: OpenJudge.Verdict
    ) {
        var judge = OpenJudge()
        if let visit { judge.beginVisit(visit) }
        #expect(judge.judgeOpen(of: file, by: opener) == verdict)
    }

    @Test(arguments: [false, true])
    func `a short process beside a check counts once a later check has left the file alone`(checkOpens: Bool) {
        var judge = OpenJudge()
        judge.beginVisit(.check)
        #expect(judge.judgeOpen(of: file, by: .gone) == .ignored)
        #expect(judge.endVisit(.check, hasPassed: true) == [])
        judge.beginVisit(.check)
        if checkOpens { _ = judge.judgeOpen(of: file, by: .visitor) }
        #expect(judge.endVisit(.check, hasPassed: true) == (checkOpens ? [] : file))
    }
}
