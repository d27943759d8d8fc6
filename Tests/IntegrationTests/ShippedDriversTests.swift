import Foundation
import TestSupport
import TestTraits
import Testing

/// Only an unreachable PyPI gives `false`: any other failure is for the test to report.
private func canInstallMoto() throws -> Bool {
    let root = Repository.root.path
    return try run(root + "/Tools/Support/with-pypi", [root + "/Tests/Drivers", "-c", ""]).code != 75
}

/// `conclave-driver` against real servers: by itself, with the cases in `Tests/Drivers`, and as the pages use it.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "namespaces need root"))
struct ShippedDriversTests {
    private let driver = productsFolder.path + "/conclave-driver"

    private func expectCases(_ cases: String) throws {
        let script = Repository.root.appending(path: "Tests/Drivers/run.py").path
        let variables = ["VAULT": FetchedProgram.vault ?? ""]
        let finished = try run("/usr/bin/python3", [script, driver, cases], environment: variables)
        #expect(finished.code == 0, "\(finished.all)")
    }

    @Test func `bad settings and broken answers give no value`() throws { try expectCases("inputs") }

    @Test func `tokens are signed, and the published keys are recognised`() throws { try expectCases("issuer") }

    @Test func `aws and http name each failure of a store`() throws { try expectCases("stores") }

    @Test func `requests keep their bounds, and the guard sees each address that they connect to`() throws {
        try expectCases("web")
    }

    @Test(.enabled(if: try canInstallMoto(), "moto comes from PyPI"))
    func `aws reads from moto, and libcurl signs as botocore does`() throws { try expectCases("imitated_aws") }

    @Test func `a store's values reach nginx in stages, and a deployer's driver stays off the host`() throws {
        try expectHostScenarios("stores-short")
    }

    @Test(arguments: ["postgres", "mariadb", "redis_server"])
    func `a rotator makes and removes logins`(cases: String) throws { try expectCases(cases) }

    @Test func `lego 4 and a stand-in for lego 5 order with one account`() throws { try expectCases("acme") }

    @Test(.enabled(if: FetchedProgram.vault != nil, "Vault comes by micromamba"))
    func `Vault gives values, logins and certificates`() throws { try expectCases("vault") }

    @Test func `the pages on databases and stores work, and the one on Vault where it can be fetched`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try Tour.databases.followPages(on: hosts)
        try hosts.installProgram(Repository.root.appending(path: "Tests/Drivers/mock_store.py").path, on: 1)
        try Tour.stores.followPages(on: hosts)
        if let vault = FetchedProgram.vault {
            try hosts.installProgram(vault, on: 1)
            // The page uses the cluster and the PostgreSQL of the earlier ones.
            try Tour.vault.followPages(on: hosts)
        }
    }
}
