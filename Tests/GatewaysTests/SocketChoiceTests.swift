import Gateways
import Model
import Testing
import Wire

struct SocketChoiceTests {
    private let docker = "/var/run/docker.sock"
    private let podman = "/run/podman/podman.sock"

    private func spec(_ level: DockerAPILevel, _ sources: String...) -> TaskSpec {
        var program = ProgramSpec()
        for source in sources {
            var mount = Mount()
            mount.type = .bind
            mount.source = source
            mount.target = "/host\(source)"
            program.mounts.append(mount)
        }
        var spec = TaskSpec()
        spec.program = program
        spec.dockerAPI = level
        return spec
    }

    private func choice(_ spec: TaskSpec, sockets: [String] = [], expectsEngine: Bool = true) -> SocketChoice {
        var node = SocketChoice.Surroundings()
        node.engine = expectsEngine ? podman : nil
        node.expectsEngine = expectsEngine
        node.usualSockets = [docker]
        return SocketChoice(
            spec, node, resolve: { $0.hasPrefix("/var/run") ? String($0.dropFirst(4)) : $0 },
            isSocket: { sockets.contains($0) })
    }

    private func refusal(_ choice: SocketChoice) -> String { if case .refused(let why) = choice { why } else { "" } }

    @Test func `the engine is the mount's source, or else the node's`() {
        #expect(choice(spec(.unspecified, docker), sockets: ["/run/docker.sock", podman]) == .clusterAndEngine(docker))
        #expect(choice(spec(.unspecified, docker), sockets: [podman]) == .clusterAndEngine(podman))
        #expect(choice(spec(.engine, docker), sockets: [podman]) == .engine(podman))
    }

    @Test func `a task goes without its engine only where containers are turned off`() {
        #expect(refusal(choice(spec(.unspecified, docker))).contains("this node has none"))
        #expect(refusal(choice(spec(.engine, docker), expectsEngine: false)).contains("this node has none"))
        #expect(choice(spec(.unspecified, docker), expectsEngine: false) == .cluster)
    }

    @Test func `discover never gets an engine`() {
        #expect(choice(spec(.discover, docker, "/run/pod", "/srv"), sockets: ["/run/docker.sock", podman]) == .cluster)
    }

    @Test(arguments: ["/", "/run", "/var/run/", "/run/podman", "/run/podman/podman.sock"])
    func `discover refuses another way to an engine's socket`(source: String) {
        #expect(refusal(choice(spec(.discover, source))).hasPrefix("the mount of \(source) would expose"))
        var volume = spec(.discover, "data")
        volume.program?.mounts[0].type = .volume
        volume.program?.mounts[0].volumeOptions["device"] = source
        #expect(refusal(choice(volume)).hasPrefix("the mount of \(source) would expose"))
    }

    @Test func `the socket is mounted at each target, or else at Docker's path`() {
        var (mounted, bare) = (spec(.unspecified, docker, "/srv", "/run/docker.sock"), spec(.discover))
        mounted.mountDockerSocket(from: "/own")
        bare.mountDockerSocket(from: "/own")
        let mounts = [mounted, bare].flatMap { $0.program?.mounts ?? [] }.map { "\($0.source):\($0.target)" }
        #expect(mounts == ["/own:/host\(docker)", "/srv:/host/srv", "/own:/host/run/docker.sock", "/own:\(docker)"])
        #expect(!spec(.unspecified, "/var/run").wantsDockerSocket)
    }
}
