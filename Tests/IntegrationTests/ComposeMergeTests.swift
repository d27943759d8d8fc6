import Client
import Foundation
import Model
import TestSupport
import TestTraits
import Testing
import Wire

/// A project of several files is deployed as `docker-compose config` reads it.
@Suite(.ownProcess, .enabled(if: FetchedProgram.compose != nil, "needs docker-compose from conda-forge"))
struct ComposeMergeTests {
    @Test(arguments: Effort.seeds(UInt64(1)...5))
    func `generated projects give the services that Compose reads`(seed: UInt64) throws {
        let cluster = try TestCluster("merge")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        // No task may start: the images are made up.
        try cluster.must("m1", "node", "update", "--availability", "drain", "m1")
        let wanted = Effort.current == .soak ? 200 : 20
        var compared = 0
        for number in seed * 1000..<(seed + 1) * 1000 where compared < wanted {
            if try compareProject(number, on: cluster) { compared += 1 }
        }
        #expect(compared == wanted)
    }

    /// - Returns: whether Compose accepts the project.
    private func compareProject(_ number: UInt64, on cluster: TestCluster) throws -> Bool {
        let project = GeneratedProject(seed: number)
        let judge = ComposeJudge()
        for (path, text) in project.files { try judge.write(path, text) }
        judge.variables.merge(project.variables.merging(hardenedVariables) { $1 }) { $1 }
        guard let theirs = try judge.composeProject(files: project.namedFiles, options: project.options) else {
            return false
        }
        let host = "unix://" + cluster.socket("m1")
        // The secrets of the last project are still there, and `--force` lets them return to an earlier value.
        let deploy = try judge.runInFolder(
            [
                productsFolder.appending(path: "conclave").path, "--host", host, "stack", "deploy", "--resolve-image",
                "never", "--force",
            ]
                + project.namedFiles.flatMap { ["-c", $0] } + project.options + ["shop"])
        guard deploy.code == 0 else {
            Issue.record("project \(number) is refused: \(deploy.all)\n\(project)")
            return true
        }
        let client = try ClusterClient(host: host)
        let reply = try client.sendRequest(.listServices(ListObjects()))
        guard case .services(let list)? = reply.result else { throw TestFailure("the services were not listed") }
        let specs = list.services.compactMap(\.service?.spec)
        // The reference lists this difference: Compose does not reset an entry of a list.
        let hasReset = project.files.values.contains { $0.contains("R: !reset") }
        // Another file's value may then show through, which is allowed only if the deploy has told of that reset.
        let lines = deploy.all.split(separator: "\n")
        let isTold = lines.contains { $0.contains("Unlike in Compose, !reset") && $0.contains("environment.R") }
        let differences = ServiceFacts.differences(specs, from: theirs).filter {
            let isOfReset = hasReset && $0.ours == nil
            return $0.fact != "$R" || !(isOfReset || isTold)
        }
        if !differences.isEmpty { Issue.record("project \(number) differs: \(differences)\n\(project)") }
        let isNamed = lines.contains { $0.hasPrefix("Left out") && $0.contains("shop_web") }
        #expect(isNamed == (theirs[object: "services"]["web"] == nil), "project \(number): \(deploy.all)")
        // Only the services are compared. `stack rm` would also purge the secrets, which costs as much as the deploy.
        for spec in specs { _ = try client.sendRequest(.deleteService(DeleteObject { $0.reference = spec.name })) }
        return true
    }
}
