import Bytes
import Model
import Testing
import Wire

@testable import Store
@testable import StoreSupport

/// SwarmKit's cases of `controlapi/secret_test.go` and `config_test.go` that are not in `CommandTests`.
@Suite struct ObjectTests {
    private func created(_ edit: (inout SecretSpec) -> Void) -> Failure? {
        var fixture = StoreFixture()
        var command = CreateSecret()
        command.id = SecretID(high: 1, low: 1)
        command.spec = SecretSpec()
        command.spec?.name = "db"
        edit(&command.spec!)
        return fixture.run(.createSecret(command), sealed: [1]).failure
    }

    @Test func `a driver must have a name and takes no value`() {
        #expect(created { $0.driver = Driver() }?.message == "secret driver must have a name")
        let failure = created { spec in
            spec.driver = Driver()
            spec.driver?.name = "vault"
        }
        #expect(failure?.message == "When using secret driver secret data must be empty")
    }

    @Test func `creating the same secret or config twice is a conflict`() {
        var fixture = StoreFixture()
        #expect(fixture.secret("db").failure == nil)
        #expect(fixture.secret("db").failure == Failure(.conflict, "secret db already exists").because(.nameTaken))
        #expect(fixture.config("db").failure == nil)
        #expect(fixture.config("db").failure == Failure(.conflict, "config db already exists").because(.nameTaken))
    }

    @Test func `a secret's labels can change, but its name can't`() throws {
        var fixture = StoreFixture()
        _ = fixture.secret("db")
        let secret = try fixture.store.findSecret("db")
        var update = UpdateSecret()
        update.id = secret.id
        update.spec = secret.spec
        update.spec?.labels["a"] = "b"
        #expect(fixture.run(.updateSecret(update)).failure == nil)
        #expect(try fixture.store.findSecret("db").spec?.labels["a"] == "b")
        #expect(try fixture.store.findSecret("db").versions.count == 1)
        update.spec?.name = "other"
        #expect(fixture.run(.updateSecret(update)).failure?.message == "only updates to Labels are allowed")
        update.id = SecretID(high: 99, low: 99)
        #expect(fixture.run(.updateSecret(update)).failure?.code == .notFound)
    }

    @Test func `a config can be removed only when no service uses it`() throws {
        var fixture = StoreFixture()
        _ = fixture.config("conf")
        let config = try fixture.store.findConfig("conf")
        let reference = ConfigReference {
            $0.configID = config.id
            $0.configName = "conf"
            $0.target = FileTarget()
            $0.target?.name = "conf"
        }
        for name in ["b", "a"] {
            var spec = fixture.spec(name)
            spec.task?.program?.configs = [reference]
            #expect(fixture.service(spec).failure == nil)
        }
        var remove = RemoveConfig()
        remove.id = config.id
        #expect(
            fixture.run(.removeConfig(remove)).failure
                == Failure(.conflict, "config 'conf' is in use by the following services: a, b").because(.inUse))
        _ = fixture.removeService("a")
        #expect(
            fixture.run(.removeConfig(remove)).failure
                == Failure(.conflict, "config 'conf' is in use by the following service: b").because(.inUse))
        _ = fixture.removeService("b")
        #expect(fixture.run(.removeConfig(remove)).failure == nil)
        #expect(fixture.run(.removeConfig(remove)).failure?.code == .notFound)
    }

    @Test func `credentials for a registry are in use as long as a service has them`() throws {
        var fixture = StoreFixture()
        _ = fixture.secret("login")
        var spec = fixture.spec("web")
        spec.task?.container = ContainerSpec()
        spec.task?.container?.image = "registry.example/web"
        spec.task?.container?.registry = fixture.reference("login")
        #expect(fixture.service(spec).failure == nil)
        #expect(
            fixture.removeSecret("login").failure?.message == "secret 'login' is in use by the following service: web")
        _ = fixture.removeService("web")
        #expect(fixture.removeSecret("login").failure == nil)
    }
}
