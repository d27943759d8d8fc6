import Foundation
import TestSupport

/// Hosts of a `Rig` with the volume plugin and the image `myapp`, where `docker` and `podman` reach the host's own engine.
final class ConsumerHosts: Hosts {
    let rig: Rig

    private static let flags = ["--networking", "off", "--volume-plugin", "on"]
    /// Copies its password to `/tmp/loaded` at the start and on SIGHUP, and fails if that is `key-fatal`.
    private static let program = """
        #!/bin/sh
        load() { cat ${AT:-/run/secrets}/password >/tmp/loaded; ! grep -q fatal /tmp/loaded || exit 3; }
        trap load HUP; trap 'exit 0' TERM
        load
        while :; do sleep 1000 & wait $!; done
        """

    init(_ name: String, _ hosts: KeyValuePairs<String, String>) throws {
        rig = try Rig(name, hosts, flags: Self.flags)
        do {
            let image = rig.cluster.base.path + "/image"
            try must(1, "install -D /dev/stdin \(image)/start && mkdir -p \(image)/run/secrets", input: Self.program)
            try rig.control("image", ["myapp", image])
            for (host, (_, engine)) in zip(1..., hosts) where engine != "none" {
                try startPlugin(host)
                guard engine == "podman" else { continue }
                let setting = "[engine.volume_plugins]\nconclave = \"/run/docker/plugins/conclave.sock\"\n"
                try must(host, "cat >>$CONTAINERS_CONF", input: setting)
                try controlEngine(host, "kill", "again")
            }
        } catch {
            rig.tearDown()
            throw error
        }
    }

    /// `$HOME` is the host's folder, which outlives a reboot.
    func run(_ host: Int, _ line: String, input: String?) throws -> Finished {
        let settings =
            "export HOME=\(rig.cluster.folder(rig.nodes[host - 1]).path); e=$HOME/engine; "
            + "export DOCKER_HOST=unix://$e/engine.sock CONTAINERS_CONF=$e/containers.conf "
            + "CONTAINERS_STORAGE_CONF=$e/storage.conf PATH=$e/release/bin:$PATH; "
        return try rig.run(host, settings + line, input: input)
    }

    func startDaemon(_ host: Int, grace: String = "5m") throws {
        try rig.control("daemon", [rig.nodes[host - 1], "--grant-grace", grace] + Self.flags)
    }

    func killDaemon(_ host: Int) throws { try rig.control("kill", [rig.nodes[host - 1]]) }

    func startPlugin(_ host: Int) throws {
        try must(
            host,
            ": >~/plugin.log; setsid conclave-volumes --state-dir ~/volumes --wait \(Int(min(20, scaled(3)))) >~/plugin.log 2>&1 </dev/null & echo $! >~/plugin.pid"
        )
        try waitFor(host, "grep 'serving on' ~/plugin.log")
    }

    func killPlugin(_ host: Int) throws { try must(host, "kill -KILL $(cat ~/plugin.pid)") }

    /// Runs verbs of `Tools/engine`.
    func controlEngine(_ host: Int, _ verbs: String...) throws {
        for verb in verbs { try must(host, "\(Repository.root.path)/Tools/engine \(verb) ~/engine") }
    }

    /// Changes the secret `password`, and waits for the rollout's end.
    func rotate(to value: String, monitor: String = "1ms") throws -> Finished {
        try run(1, "printf %s \(value) | conclave secret update --monitor \(monitor) --wait password -")
    }

    func awaitConsumers(_ names: String...) throws {
        for name in names { try waitFor(1, "conclave grant ps --no-trunc db | grep 'container \(name)'") }
    }

    /// Waits until each container's program has read `value`.
    func awaitLoaded(_ value: String, in containers: String..., on host: Int = 2, by client: String = "docker") throws {
        for name in containers { try waitFor(host, "\(client) exec \(name) grep -x \(value) /tmp/loaded") }
    }
}
