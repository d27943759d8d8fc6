import TestSupport
import TestTraits
import Testing

/// One story on a manager, and a worker with Docker. Each step leaves the container `app` running with the volume `db`.
@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "Docker is needed"))
final class ConsumerFaultsTests {
    private let hosts: ConsumerHosts
    private static let run = "docker run -d --network none --volume-driver conclave"
    private static let crash = "kill -KILL $(docker inspect -f '{{.State.Pid}}' app)"

    init() throws { hosts = try ConsumerHosts("volume-faults", ["m1": "none", "w1": "docker"]) }
    deinit { hosts.rig.tearDown() }

    @Test func `containers keep their files and follow rollouts, whatever is away`() throws {
        try hosts.must(
            1,
            """
            printf %s key-1 | conclave secret create password - && echo text | conclave config create notes - &&
            conclave grant create elsewhere --node m1 --secret password &&
            conclave grant create db --node w1 --secret password --on-change signal:HUP \
                --verify 'sh -c "cat ${AT:-/run/secrets}/password; grep -q ^key- ${AT:-/run/secrets}/password"'
            """)
        try refusalsNameTheirReason()
        try allContainersOfAVolumeAreTold()
        try failuresRollBack()
        try aCrashDuringAPartitionIsSurvived()
        try mountsAreNotCounted()
        try aBootWithoutAManagerIsMadeUpFor()
        try theFolderOutlivesItsGrant()
        try aRollbackRestartsWhatARestartHasEnded()
        #expect(try hosts.run(2, "grep -rlE 'key-[0-9]' ~/state ~/volumes ~/log ~/plugin.log").output == "")
        try hosts.must(2, "docker rm -f app && conclave swarm leave")
        try hosts.waitFor(2, "! grep -E ' /run/conclave/(grants|tasks/)' /proc/self/mountinfo")
    }

    private func refusalsNameTheirReason() throws {
        for (volume, reason) in [("typo", "grant typo not found"), ("elsewhere", "node w1 is not in grant elsewhere")] {
            let refused = try hosts.run(2, "\(Self.run) --rm -v \(volume):/run/secrets:ro myapp")
            #expect(refused.code != 0 && refused.output.contains(reason), "\(refused.output)")
        }
        #expect(try hosts.must(2, "ls /run/conclave/tasks") == "")
        #expect(try hosts.run(2, "conclave -H unix:///run/conclave/grants.sock swarm leave").code == 4)
    }

    /// The image has the target folder, so the creation of `app` mounts and unmounts once more.
    private func allContainersOfAVolumeAreTold() throws {
        try hosts.must(2, "\(Self.run) --name app --restart unless-stopped -v db:/run/secrets myapp")
        try hosts.must(
            2,
            "\(Self.run) --name twin -u app -e AT=/keys -v db:/keys:ro --health-cmd '! grep -q sick /keys/password' "
                + "--health-interval 2s --health-retries 1 myapp")
        try hosts.awaitConsumers("app", "twin")
        #expect(try hosts.run(2, "docker exec app ln -s / /run/secrets/link").output.contains("Read-only"))
        try expectRotation(to: "key-2")
        try hosts.awaitLoaded("key-2", in: "twin")
    }

    private func failuresRollBack() throws {
        #expect(try !expectRollback(of: "not-a-password", "exit code 1").contains("not-a-password"))
        try expectRollback(of: "key-sick", "container twin")
        try hosts.must(2, "docker rm -f twin")
        // Docker would not restart a container that had been signalled through the engine.
        try expectRollback(of: "key-fatal", "container app exited with code 3")
        try hosts.awaitLoaded("key-2", in: "app")
    }

    private func aCrashDuringAPartitionIsSurvived() throws {
        try hosts.killDaemon(1)
        try hosts.killDaemon(2)
        #expect(try hosts.must(2, "docker exec app cat /run/secrets/password") == "key-2")
        try hosts.startDaemon(2)
        try hosts.must(2, "docker exec app rm /tmp/loaded && \(Self.crash)")
        try hosts.awaitLoaded("key-2", in: "app")
        try hosts.startDaemon(1)
        try expectRotation(to: "key-3")
    }

    private func mountsAreNotCounted() throws {
        try hosts.must(
            2, "docker volume create -d conclave -o grant=db own && \(Self.run) --name lost -v own:/run/secrets myapp")
        try hosts.startDaemon(2, grace: "1s")
        // A copy mounts and unmounts under the running container's ID.
        try hosts.must(
            2,
            "docker cp app:/etc/passwd /srv && for c in app lost; do docker inspect -f '{{.State.Pid}}' $c >$c.pid; done"
        )
        try hosts.killPlugin(2)
        try hosts.controlEngine(2, "kill")
        // No Unmount is ever sent for this container, and no engine can tell the daemon of either.
        try hosts.must(2, "kill -KILL $(cat lost.pid)")
        try hosts.startDaemon(2, grace: "1s")
        try hosts.waitFor(2, "! test -e /run/conclave/grants/db@own")
        #expect(try hosts.must(2, "cat /run/conclave/grants/db@db/password") == "key-3")
        // As a second engine's container would be, `app` is found by its mounts.
        try hosts.awaitConsumers("of process")
        try expectRollback(of: "wrong", "container of process")
        #expect(try hosts.rotate(to: "key-unlisted").code == 0)
        try hosts.waitFor(2, "grep -qs key-unlisted /proc/$(cat app.pid)/root/tmp/loaded")
        // After a live restore, no Mount is repeated.
        try hosts.startPlugin(2)
        try hosts.controlEngine(2, "again")
        try expectRotation(to: "key-4")

        try hosts.killPlugin(2)
        try hosts.must(2, "docker start lost >/dev/null 2>&1 </dev/null & sleep 0.5")
        try hosts.startPlugin(2)
        try hosts.awaitLoaded("key-4", in: "lost")
    }

    private func aBootWithoutAManagerIsMadeUpFor() throws {
        try hosts.killDaemon(1)
        // The package has the plugin's socket ready before the engine starts.
        try hosts.must(2, "mv ~/engine ~/later && sed -i 's/^w1 docker/w1 none/' ~/../hosts")
        try hosts.rig.control("reboot", ["w1"])
        try hosts.must(2, "mv ~/later ~/engine")
        try hosts.startPlugin(2)
        try hosts.controlEngine(2, "boot")
        try hosts.waitFor(2, "docker inspect -f '{{.State.Error}}' app | grep 'conclave grant db:'")
        try hosts.must(2, "docker run --rm --network none -v unrelated:/data myapp true")
        try hosts.startDaemon(2)
        #expect(try hosts.run(2, "docker start lost").output.contains("no manager answers"))
        try hosts.startDaemon(1)
        try hosts.waitFor(2, "docker exec app grep key-4 /run/secrets/password")
        #expect(try hosts.run(2, "docker ps --format '{{.Names}}'").lines == ["app"])
    }

    private func theFolderOutlivesItsGrant() throws {
        try hosts.awaitConsumers("app")
        try hosts.must(1, "printf wrong | conclave secret create wrong -")
        let refused = try hosts.run(1, "conclave grant update --secret-add source=wrong,target=password db")
        #expect(refused.code == 11 && refused.output.contains("verify failed"), "\(refused.output)")
        try hosts.must(2, "docker exec app grep key-4 /run/secrets/password")
        #expect(try hosts.run(1, "conclave grant rm db").output.contains("container app would lose the files"))
        try hosts.must(1, "conclave grant update --config-add notes db")
        try hosts.waitFor(2, "docker exec app grep text /run/secrets/notes")
        try hosts.must(1, "conclave grant rm --force db")
        try hosts.waitFor(2, "docker exec app sh -c '[ -z \"$(ls -A /run/secrets)\" ]'")
        #expect(try hosts.run(2, "\(Self.run) --rm -v db:/run/secrets myapp").output.contains("grant db not found"))
        try hosts.must(1, "sleep 1; printf key-missed | conclave secret update --monitor 0s --wait password -")
        try hosts.must(1, "conclave grant create db --node w1 --secret password --on-change restart")
        try hosts.awaitLoaded("key-missed", in: "app")
    }

    private func aRollbackRestartsWhatARestartHasEnded() throws {
        try hosts.must(2, "docker update --restart no app")
        try hosts.awaitConsumers("app")
        try expectRotation(to: "key-5")
        try expectRollback(of: "key-fatal-again", "container app")
        try hosts.awaitLoaded("key-5", in: "app")
    }

    private func expectRotation(to value: String) throws {
        let finished = try hosts.rotate(to: value)
        try #require(finished.code == 0, "\(finished.output)")
        try hosts.awaitLoaded(value, in: "app")
    }

    @discardableResult
    private func expectRollback(of value: String, _ reason: String) throws -> String {
        let finished = try hosts.rotate(to: value, monitor: "1m")
        #expect(finished.code == 11 && finished.output.contains(reason), "\(finished.output)")
        return finished.output
    }
}
