import Testing

@Suite(.enabled(if: RealEngine.canRun, "Docker and Podman are needed"))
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
        try hosts.must(
            1,
            "docker service create -d --no-resolve-image --name lost --restart-condition none --network host "
                + "--mount src=no,dst=/s,volume-driver=conclave myapp")
        try hosts.waitFor(1, "docker service ps --no-trunc lost | grep 'grant no not found'")
        try hosts.must(1, "docker swarm leave --force && docker rm -f app shop_web_1")

        // The plugin hears of neither a volume's second container nor the end of its first.
        try hosts.must(
            2, "podman run -d --network none --name third -v db:/run/secrets:ro myapp && podman stop first second")
        try hosts.awaitConsumers("third")
        #expect(try hosts.rotate(to: "oops").output.contains("container third: exit code 1"))
        let fatal = try hosts.rotate(to: "key-fatal", monitor: "1m").output
        #expect(fatal.contains("container third exited with code 3"), "\(hosts.rig.cluster.log("w1"))")
    }
}
