import TestTraits
import Testing

/// `conclave import swarm`, against a real Docker Swarm of two nodes.
@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "Docker is needed"))
struct ImportTests {
    /// All that an import could leave or change in the Swarm.
    private let swarmState = """
        docker secret inspect $(docker secret ls -q | sort); docker config inspect $(docker config ls -q | sort)
        docker service ls -q
        for engine in docker worker; do
            for kind in 'image ls -a' 'container ls -a' 'volume ls'; do docker -H unix:///run/$engine.sock $kind -q | sort; done
        done
        """

    @Test func `a stack moves with its data, its file restarts nothing, and it goes back as it was`() throws {
        try expectHostScenarios("swarm-short")
    }

    @Test func `a stack goes back from a cluster without a leader, by the commands that are printed`() throws {
        try expectHostScenarios("swarm-leaderless")
    }

    @Test func `a stack that was deployed beside Compose can leave Compose's network`() throws {
        try expectHostScenarios("compose-network")
    }

    @Test func `a Swarm's secrets and configs come over byte for byte, and the Swarm stays as it was`() throws {
        let hosts = try Rig("import", ["m1": "swarm", "w1": "swarm"])
        defer { hosts.tearDown() }
        try hosts.must(
            1,
            """
            base=$(dirname $(dirname ${CONCLAVE_HOST#unix://})); ln -s $base /run/base
            ln -s $base/m1/engine/engine.sock /run/docker.sock; ln -s $base/w1/engine/engine.sock /run/worker.sock
            """)
        let outside = try hosts.run(1, "conclave import swarm")
        #expect(outside.code == 1 && outside.output.contains("not a swarm manager"), "\(outside.all)")
        try Tour.importing.followPages(on: hosts)

        try hosts.must(
            1,
            """
            set -e
            docker -H unix:///run/worker.sock swarm join --token $(docker swarm join-token -q worker) 10.0.0.11
            head -c 500000 /dev/urandom >large; od -An -N16 -tx1 /dev/urandom | tr -d ' ' >canary
            docker secret create large large; docker config create large large
            docker secret create -l com.docker.stack.namespace=shop -l team=a shop_canary canary
            echo '{{secret "a"}}' | docker secret create --template-driver golang filled -
            echo '{{.Service.Name}}' | docker config create --template-driver golang named -
            for tool in docker conclave; do echo same | $tool secret create same -; echo $tool | $tool secret create other -; done
            docker node update --availability drain m1; docker node update --label-add db=yes w1
            """)
        let before = try hosts.must(1, swarmState)
        let plan = try hosts.run(1, "conclave import swarm --dry-run")
        #expect(plan.code == 10 && plan.output.contains("conclave node update --label-add db=yes w1"), "\(plan.all)")
        let drained = try hosts.run(1, "conclave import swarm")
        #expect(drained.code == 1 && drained.output.contains("--via"), "\(drained.all)")
        #expect(drained.lines.contains("config named: copied") && drained.lines.contains("secret large: not copied"))

        // An import that is killed leaves its service to the next one.
        let command = "conclave import swarm --via unix:///run/worker.sock"
        try hosts.must(
            1, "\(command) -f name=other & until docker service ls -q | grep -q .; do sleep 0.05; done; kill -KILL $!")
        let copied = try hosts.run(1, command)
        for name in ["filled", "other"] {
            #expect(copied.lines.contains("conclave: secret \(name) was not copied"), "\(copied.all)")
        }
        #expect(copied.code == 1 && copied.lines.last == "2 copied, 5 already there, 2 not copied", "\(copied.all)")
        #expect(try hosts.must(1, "\(command) --update -f name=other").contains("other: copied as version 2"))
        #expect(try hosts.must(1, swarmState) == before)

        try hosts.must(
            1,
            """
            set -ex
            conclave service create -q --name reader --secret large --secret shop_canary --config large --config named \\
                --process -- sleep 1000
            conclave exec reader.1 cat /run/secrets/{large,shop_canary} /run/configs/{large,named} |
                cmp - <(cat large canary large; echo reader)
            conclave secret ls -q -f label=team=a -f label=conclave.stack.namespace=shop | grep .
            """)
        #expect(try hosts.run(1, "grep -rlsF -D skip -f canary /run/base/").output == "")
    }
}
