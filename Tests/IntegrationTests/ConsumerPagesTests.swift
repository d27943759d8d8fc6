import TestTraits
import Testing

@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "Docker and Podman are needed"))
struct ConsumerPagesTests {
    @Test func `Docker, Compose, a swarm and Podman share a password that is rotated in place`() throws {
        let hosts = try ConsumerHosts("volume-pages", ["m1": "swarm", "w1": "podman"])
        defer { hosts.rig.tearDown() }
        // No volume has been used, so only the daemon can have made the engine load the plugin.
        try hosts.waitFor(1, "docker info --format '{{.Plugins.Volume}}' | grep conclave")
        try hosts.must(1, "docker swarm init --advertise-addr 10.0.0.11")
        try Tour.volumes.followPages(on: hosts)
        try hosts.awaitLoaded("key-four", in: "app", "shop_web_1", "$(docker ps -qf name=api_web.2)", on: 1)
        try hosts.awaitLoaded("key-four", in: "first", "second", by: "podman")
        #expect(try hosts.run(1, "docker service ps -q api_web").lines.count == 2)

        // Podman starts a container whose mount was refused with the status 200.
        let refused = try hosts.run(2, "podman volume create --driver conclave no && podman run -v no:/s:ro myapp true")
        #expect(refused.code != 0 && refused.output.contains("grant no not found"))
        try checkSwarmsMounts(on: hosts)
        try hosts.must(1, "docker swarm leave --force && docker rm -f app shop_web_1")

        // The plugin hears of neither a volume's second container nor the end of its first.
        try hosts.must(
            2, "podman run -d --network none --name third -v db:/run/secrets:ro myapp && podman stop first second")
        try hosts.awaitConsumers("third")
        #expect(try hosts.rotate(to: "oops").output.contains("container third: exit code 1"))
        try checkWritableMount(on: hosts)
        let fatal = try hosts.rotate(to: "key-fatal", monitor: "1m").output
        let seen = try hosts.run(2, "podman ps -a; podman events --stream=false --since 5m | tail").output
        #expect(fatal.contains("container third exited with code 3"), "\(seen)\(hosts.rig.cluster.log("w1"))")
    }

    private func checkSwarmsMounts(on hosts: ConsumerHosts) throws {
        try hosts.must(1, "echo own | docker secret create own - && docker volume create taken")
        let cases = [
            ("lost", "src=no,dst=/s", "grant no not found"),
            ("clash", "src=taken,dst=/s,volume-opt=grant=db", "already has volume"),
            ("below", "src=db,dst=/run/secrets --secret own", "read-only file system"),
            ("beside", "src=db,dst=/s --env AT=/s --secret own", "Running  *Running"),
        ]
        for (name, mount, outcome) in cases {
            try hosts.must(
                1,
                "docker service create -d --no-resolve-image --name \(name) --restart-condition none --network host "
                    + "--mount volume-driver=conclave,\(mount) myapp")
            try hosts.waitFor(1, "docker service ps --no-trunc \(name) | tee /dev/stderr | grep '\(outcome)'")
        }
        #expect(
            try hosts.must(1, "docker exec $(docker ps -qf name=beside) cat /run/secrets/own /s/password")
                == "own\nkey-four")
    }

    /// Podman makes the folder writable unless it is told otherwise, and `:U` would change the files' owners.
    private func checkWritableMount(on hosts: ConsumerHosts) throws {
        let run = "podman run --rm --network none --entrypoint sh"
        _ = try hosts.run(2, "\(run) -u app -v db:/s:U myapp -c true")
        try hosts.must(2, "echo kept >~/other && \(run) -v db:/s myapp -c \"ln -sf $HOME/other /s/..data/password\"")
        let finished = try hosts.rotate(to: "key-five")
        try #require(finished.code == 0, "\(finished.output)")
        try hosts.awaitLoaded("key-five", in: "third", by: "podman")
        #expect(
            try hosts.run(2, "cat ~/other; podman exec third stat -Lc %u /run/secrets/password").lines == ["kept", "0"])
    }
}
