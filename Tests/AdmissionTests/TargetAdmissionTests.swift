import Admission
import Applying
import Meanings
import Model
import Store
import Testing
import Wire

/// Why a container with secrets at `targets` and a bind mount at `/srv/data` is refused; `nil`: it is admitted.
private func refusal(_ targets: String..., propagation: String = "") -> String? {
    var program = ProgramSpec()
    program.secrets = targets.map { name in
        SecretReference {
            $0.target = FileTarget()
            $0.target?.name = name
        }
    }
    var mount = Mount()
    (mount.type, mount.target, mount.propagation) = (.bind, "/srv/./data/", propagation)
    program.mounts = [mount]
    let spec = ServiceSpec {
        $0.task = TaskSpec()
        $0.task?.container = ContainerSpec()
        $0.task?.program = program
    }
    do { try Targets.admitTargets(spec) } catch { return error.message }
    return nil
}

@Suite struct TargetAdmissionTests {
    @Test(arguments: ["/srv", "/srv//data", "/run", "/run/secrets", "/run/configs", "/var/run/secrets", "/dev"])
    func `a folder is refused as a target`(_ target: String) {
        #expect(refusal(target)?.contains("is a folder") == true)
    }

    @Test func `a target below a mount is admitted unless the host would see it`() {
        #expect(refusal("/srv/data/db", "/srv/dat", "/srv/database", propagation: "rslave") == nil)
        #expect(refusal("/srv/data/db", propagation: "rshared")?.contains("shared mount") == true)
    }

    @Test func `a target that no node could write is refused`() {
        #expect(refusal(String(repeating: "/d", count: FileLocation.maxParts)) == nil)
        #expect(refusal(String(repeating: "/d", count: FileLocation.maxParts + 1))?.contains("too deep") == true)
        #expect(refusal("x", "/var/run/secrets/x")?.contains("conflicting target") == true)
    }
}
