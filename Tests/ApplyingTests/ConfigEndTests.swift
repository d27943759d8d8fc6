import Bytes
import Meanings
import Model
import TestSupport
import Testing
import Wire

@testable import Applying
@testable import Reporting
@testable import Store
@testable import StoreSupport

@Suite struct ConfigEndTests {
    /// Only the reader of level 6 knows this label. The certificate ends on 2051-08-19.
    private static let trusted = """
        -----BEGIN TRUSTED CERTIFICATE-----
        MIIBfDCCASOgAwIBAgIUL/NpamO6UGBRna59qZHg511R2/swCgYIKoZIzj0EAwIw
        DDEKMAgGA1UEAwwBYTAgFw0yNjEyMjgwMzM2MTlaGA8yMDUxMDgxOTAzMzYxOVow
        DDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABP7hm89T9biT
        MkLff8C46YOk9qqXAElAThgr0+ubUXdG09YqJEWQgdvvqD6dlA0GcHLm+TCkrcag
        6ciP/+zI1lajYTBfMB0GA1UdDgQWBBSeKML+6df1Isz+Bk+MjSqDo3vDWTAfBgNV
        HSMEGDAWgBSeKML+6df1Isz+Bk+MjSqDo3vDWTAPBgNVHRMBAf8EBTADAQH/MAwG
        A1UdEQQFMAOCAWEwCgYIKoZIzj0EAwIDRwAwRAIgHDnqUxHUSXH1I79gkWpMacQs
        PosfSeSN4x4ZZpCGf4oCIFUhOmcsrNABd0xes664Mtdm9U891eHd/shChrrxct8m
        -----END TRUSTED CERTIFICATE-----
        """

    @Test(arguments: [UInt32(4), 5, 6])
    func `a config's end is read by the rules of its entry's level`(level: UInt32) throws {
        var (fixture, founder, command) = (StoreFixture(clustered: false), Bootstrap.founder, CreateConfig())
        founder.cluster?.level = level
        fixture.run(.bootstrap(founder))
        (command.id, command.spec) = (ConfigID(high: 8, low: 1), ConfigSpec { $0.name = "ca" })
        command.data = Bytes(utf8: Self.trusted)
        fixture.run(.createConfig(command))
        let version = try #require(fixture.store.config(named: "ca")?.versions.first)
        #expect(version.expires == (level < 6 ? .zero : Timestamp(seconds: 2_576_028_979)))
    }

    @Test(arguments: [UInt32(10), 11])
    func `a certificate that is stored two days before its end is a problem at once`(level: UInt32) throws {
        var (fixture, founder, command) = (StoreFixture(clustered: false), Bootstrap.founder, CreateConfig())
        founder.cluster?.level = level
        fixture.run(.bootstrap(founder))
        (command.id, command.spec) = (ConfigID(high: 8, low: 1), ConfigSpec { $0.name = "ca" })
        command.data = Bytes(utf8: Self.trusted)
        let now = Timestamp(seconds: 2_576_028_979 - 2 * 86_400)
        var store = fixture.store
        _ = try store.transact(ApplyContext(index: store.index.next, time: now, level: level)) {
            try CommandRules.executeCommand(.createConfig(command), &$0)
        }
        #expect(
            ProblemFinder(store, at: now).problems.map(\.knownCode)
                == (level < 11 ? [] : [.valueExpiring]))
    }
}
