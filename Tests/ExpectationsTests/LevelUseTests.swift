import Expectations
import Testing

private func refusedLines(_ statement: String, in path: String) -> [Int] {
    let check = LevelUse(declarations: "extension EarlierRules { package var lacksHomes: Bool { level < 11 } }")
    return check.findings(path: "Sources/\(path)", text: "func run() {\n    \(statement)\n}").map(\.line)
}

@Suite struct LevelUseTests {
    @Test(arguments: [
        "if tx.level >= 11 {}", "if level < 4 {}", "let isFirst = statedLevel == 1", "if 7 <= tx.store.level {}",
        "if node.description?.level ?? 0 >= 11 {}", "if (description?.level ?? 0) > 10 {}",
        "if 11 > node.description?.level ?? 0 {}", "f { $0.firstLevel != 12 }",
        "if tx.level > FeatureLevel.previous {}",
        "if FeatureLevel.lowest == offered {}",
    ])
    func `apply may not compare a level with a number or a name`(statement: String) {
        for module in ["Store", "SharedRules", "Applying"] {
            #expect(refusedLines(statement, in: "Manager/\(module)/A.swift") == [2])
        }
    }

    @Test(arguments: [
        "if tx.earlier.lacksHomes { return }", "if entry.minLevel <= FeatureLevel.own {}", "if offered >= level {}",
        "if statedLevel != nil {}", "max(statedLevel ?? 0, FeatureLevel.lowest)", "cluster.level = 3",
        "let after = EarlierRules(level: command.level)", "// if tx.level >= 11 {}",
    ])
    func `apply may ask for a fact, and compare levels that are not fixed`(statement: String) {
        #expect(refusedLines(statement, in: "Manager/Applying/A.swift").isEmpty)
    }

    @Test(arguments: [
        "if store.earlier.lacksHomes {}", "if earlier?.lacksHomes == true {}", "let rules = EarlierRules(level: 3)",
    ])
    func `outside apply, only Model and the listed files may ask for earlier rules`(statement: String) {
        #expect(refusedLines(statement, in: "Manager/Planning/A.swift") == [2])
        #expect(refusedLines(statement, in: "Protocol/Model/A.swift").isEmpty)
        #expect(refusedLines(statement, in: "Agent/NodeAgent/LaunchPlan.swift").isEmpty)
    }

    @Test(arguments: ["found.earlier.loginKey()", "if peer.level < FeatureLevel.previous {}"])
    func `other modules may compare levels, and call other things earlier`(statement: String) {
        #expect(refusedLines(statement, in: "Manager/Planning/A.swift").isEmpty)
    }
}
