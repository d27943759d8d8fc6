import Foundation
import TestTraits
import Testing

/// A daemon with an engine, a secret `k`, and host folders that must not change.
private struct TargetHost {
    let engine: RealEngine
    let cluster: TestCluster
    /// The parent of the folders that are bind-mounted.
    var shared: String { "\(cluster.base.path)/shared" }
    var volume: String { "\(engine.folder)/root/volumes/kept/_data" }

    init(_ kind: String) throws {
        cluster = try TestCluster("targets")
        engine = try RealEngine.shared(kind, by: "targets")
    }

    func setUp() throws {
        try cluster.start("m1", ["--engine", engine.address])
        try cluster.form(managers: ["m1"])
        try cluster.waitEngines("m1", ["m1"])
        try cluster.must("m1", "secret", "create", "k", "-", input: "one")
        try shell(
            """
            curl -sf --unix-socket \(engine.folder)/engine.sock -H 'Content-Type: application/json' \
                -d '{"Name": "kept"}' http://engine/v1.41/volumes/create
            for folder in \(shared)/data \(volume); do
                mkdir -p $folder/sub; echo precious >$folder/db; echo dear >$folder/sub/db
            done
            touch \(shared)/data/.containerenv  # Podman mounts a file of its own at /run/.containerenv.
            mkdir \(shared)/var; ln -s ../run \(shared)/var/run; mkdir \(shared)/var/opt
            ln -s /srv \(shared)/var/opt/other; chmod -R a+rX \(shared) \(volume)
            """)
    }

    func tearDown() { cluster.tearDown() }

    @discardableResult
    private func shell(_ script: String) throws -> [String] {
        let finished = try run("/bin/sh", ["-ec", script])
        try #require(finished.code == 0, "\(finished.all)")
        return finished.lines
    }

    /// A line for each entry of the host's folders and the volume: kind, mode, owner, link and every byte.
    func contents() throws -> Set<String> {
        Set(
            try shell(
                """
                find \(shared) \(volume) -mindepth 1 -printf '%p %y %m %U:%G %l' \
                    \\( -type f -exec base64 -w0 {} \\; -o -true \\) -printf '.\\n'
                """))
    }

    func create(_ name: String, _ flags: [String]) throws -> Finished {
        let usual =
            "service create --name \(name) --network none --restart-condition none --stop-grace-period 0s --update-monitor 1ms"
        return try cluster.conclave(
            "m1", arguments: usual.components(separatedBy: " ") + flags + ["centos", "sleep", "1000000"])
    }

    /// Whether each of `paths` in the service's task eventually holds `value`.
    func shows(_ value: String, at paths: [String], in service: String, slot: Int = 1) throws -> Bool {
        try eventually(within: 30) {
            try cluster.conclave("m1", arguments: ["exec", "\(service).\(slot)", "cat"] + paths).output
                == String(repeating: value, count: paths.count)
        }
    }
}

private func secretFlags(_ targets: [String]) -> [String] { targets.map { "--secret=source=k,target=\($0)" } }

@Suite(.ownProcess, .serialized, .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"))
struct ContainerTargetsTests {
    @Test(arguments: RealEngine.kinds)
    func `a container verifies a staged value, is signalled, and runs its on-change`(_ kind: String) throws {
        let host = try TargetHost(kind)
        defer { host.tearDown() }
        try host.setUp()
        let cluster = host.cluster
        let flags = [
            "--secret=source=k,target=/etc/k,on-change=signal:HUP,verify=grep -qv bad $CONCLAVE_SECRETS/.root/etc/k",
            "--secret=source=k,target=/etc/l,on-change=exec:cp /etc/l /copied",
        ]
        let program = "trap 'cp /etc/k /signalled' HUP; touch /ready; while :; do usleep 20000; done"
        try cluster.must(
            "m1",
            arguments: ["service", "create", "-d", "--name=web", "--network=none", "--stop-grace-period=0s"] + flags + [
                "centos", "sh", "-c", program,
            ])
        try #require(
            try eventually(within: 60) { try cluster.conclave("m1", "exec", "web.1", "cat", "/ready").code == 0 })
        let good = try cluster.conclave("m1", "secret", "update", "--wait", "--monitor=0s", "k", input: "two")
        #expect(good.code == 0, "\(good.all)")
        #expect(try cluster.conclave("m1", "secret", "update", "--wait", "k", input: "bad").code == 11)
        #expect(try host.shows("two", at: ["/etc/k", "/signalled", "/copied"], in: "web"))
    }

    @Test(arguments: RealEngine.kinds)
    func `no order of mounts and targets changes a byte of the host's folders and volumes`(_ kind: String) throws {
        let host = try TargetHost(kind)
        defer { host.tearDown() }
        try host.setUp()
        let before = try host.contents()
        let sources = ["type=bind,source=\(host.shared)/data", "type=volume,source=kept"].flatMap {
            [$0, $0 + ",readonly"]
        }

        // Each kind of mount inside each kind, with a target in the outer and in the inner one.
        var (mounts, targets) = ([String](), [String]())
        for outer in sources {
            for inner in sources {
                let top = "/m\(targets.count)"
                mounts += ["--mount=\(outer),target=\(top)", "--mount=\(inner),target=\(top)/sub"]
                targets += ["\(top)/db", "\(top)/sub/db"]
            }
        }
        let flags = mounts + secretFlags(targets)
        for (name, flags) in [("forward", flags), ("backward", flags.reversed())] {
            let created = try host.create(name, flags)
            try #require(created.code == 0, "\(created.all)")
            try #require(try host.contents() == before)
            #expect(try host.shows("one", at: targets, in: name))
        }
        try host.cluster.must("m1", "secret", "update", "k", "-", input: "two")
        for name in ["forward", "backward"] { #expect(try host.shows("two", at: targets, in: name)) }

        // Folders: a mount point and its parent are refused by the manager, a folder inside a mount by the node.
        for (number, source) in sources.enumerated() {
            for (target, code) in [("/srv", Int32(2)), ("/srv/data", 2), ("/srv/data/sub", 1)] {
                let refused = try host.create(
                    "f\(number)", ["--mount=\(source),target=/srv/data"] + secretFlags([target]))
                #expect(refused.code == code && refused.errors.contains("is a folder"), "\(refused.all)")
            }
        }
        let closed = try host.create("closed", ["--mount=\(sources[1]),target=/data"] + secretFlags(["/data/new"]))
        #expect(closed.errors.contains("is missing in a read-only mount"), "\(closed.all)")
        try host.cluster.must("m1", "service", "rm", "forward", "backward")
        #expect(try eventually(within: 60) { try host.engine.containers().isEmpty })
        #expect(try host.contents() == before)

        // A file mount needs a mount point. If there is none, the engine creates an empty file, as under Swarm.
        #expect(try host.create("new", ["--mount=\(sources[0]),target=/data"] + secretFlags(["/data/new"])).code == 0)
        let changes = try host.contents().symmetricDifference(before)
        #expect(
            changes.count == 1 && changes.allSatisfy { $0.contains("/data/new f ") && $0.hasSuffix(" .") }, "\(changes)"
        )
    }

    @Test(arguments: RealEngine.kinds)
    func `a mount over the run folder hides no secret, and gets no mount point that is not needed`(_ kind: String)
        throws
    {
        let host = try TargetHost(kind)
        defer { host.tearDown() }
        try host.setUp()
        let before = try host.contents()
        func mounts(_ target: String) -> [String] {
            ["var,target=/var", "data,target=\(target)"].map { "--mount=type=bind,source=\(host.shared)/\($0)" }
        }
        let monitors = [("run", "/run,readonly"), ("link", "/var/run,readonly"), ("open", "/var/run")]
        for (name, target) in monitors {
            let created = try host.create(name, mounts(target) + secretFlags(["/key", "/run/db"]))
            try #require(created.code == 0, "\(created.all)")
        }
        let closed = try host.create("closed", mounts("/var/run,readonly") + ["--secret=k"])
        #expect(closed.errors.contains("the folder /run/secrets is missing in a read-only mount"), "\(closed.all)")
        for target in ["/run", "/var/run"] {
            let refused = try host.create("shared", mounts("\(target),bind-propagation=rshared") + ["--secret=k"])
            #expect(refused.code == 2 && refused.errors.contains("below the shared mount"), "\(refused.all)")
        }
        #expect(try host.contents() == before)

        // An engine may order the mounts differently for each container.
        let created = try host.create("many", mounts("/var/run") + ["--secret=k", "--replicas=6"])
        try #require(created.code == 0, "\(created.all)")
        try host.cluster.must("m1", "secret", "update", "k", "-", input: "two")
        for (name, _) in monitors { #expect(try host.shows("two", at: ["/key", "/run/db"], in: name)) }
        for slot in 1...6 { #expect(try host.shows("two", at: ["/run/secrets/k"], in: "many", slot: slot)) }
    }

    @Test(arguments: RealEngine.kinds)
    func `a mount that covers a target through a link comes first, or the task reports a hidden file`(_ kind: String)
        throws
    {
        let host = try TargetHost(kind)
        defer { host.tearDown() }
        try host.setUp()
        let links = "--mount=type=bind,source=\(host.shared)/var,target=/var"
        let data = "--mount=type=bind,source=\(host.shared)/data,target="
        let flags = [links, data + "/var/run/app", "--replicas=6"] + secretFlags(["/run/app/db"])
        let created = try host.create("deep", flags)
        try #require(created.code == 0, "\(created.all)")
        for slot in 1...6 { #expect(try host.shows("one", at: ["/run/app/db"], in: "deep", slot: slot)) }
        try host.cluster.must("m1", "secret", "update", "k", "-", input: "two")
        #expect(try host.shows("two", at: ["/run/app/db"], in: "deep"))

        // The paths do not reveal that this mount ends up at /srv.
        let hidden = try host.create("hidden", [links, data + "/var/opt/other"] + secretFlags(["/srv/db"]))
        #expect(hidden.errors.contains("the mount at /srv hides /srv/db"), "\(hidden.all)")

        // A service without secrets may use /run/secrets itself.
        let own = try host.create("own", [links, data + "/var/run/secrets"])
        try #require(own.code == 0, "\(own.all)")
        #expect(try host.shows("precious\n", at: ["/run/secrets/db"], in: "own"))
        let both = try host.create("both", [data + "/run/secrets/data", "--secret=k"])
        #expect(both.code == 2 && both.errors.contains("it is in /run/secrets"), "\(both.all)")
    }

    @Test(arguments: RealEngine.kinds)
    func `a volume gets its driver and options, and a missing source is not created`(_ kind: String) throws {
        let host = try TargetHost(kind)
        defer { host.tearDown() }
        try host.setUp()
        let before = try host.contents()
        let options = "volume-opt=type=none,volume-opt=o=bind,volume-opt=device=\(host.shared)/data"
        let created = try host.create(
            "opts",
            [
                "--mount=type=volume,source=far,target=/data,\(options)", "--replicas=3",
                "--mount=type=volume,source=bare,target=/etc,volume-nocopy",
            ])
        try #require(created.code == 0, "\(created.all)")
        #expect(try host.shows("precious\n", at: ["/data/db"], in: "opts"))
        #expect(try host.cluster.conclave("m1", "exec", "opts.1", "grep", "-q", "app", "/etc/passwd").code != 0)

        let plugin = try host.create("plugin", ["--mount=type=volume,source=v,target=/v,volume-driver=nosuch"])
        #expect(plugin.code == 1 && plugin.errors.contains("nosuch"), "\(plugin.all)")
        let missing = try host.create("missing", ["--mount=type=bind,source=\(host.shared)/not/there,target=/x"])
        #expect(missing.errors.contains("bind source path does not exist"), "\(missing.all)")
        #expect(try host.contents() == before)
    }

    @Test(arguments: RealEngine.kinds)
    func `targets of every kind work in a read-only root, and change after the daemon's restart`(_ kind: String) throws
    {
        let host = try TargetHost(kind)
        defer { host.tearDown() }
        try host.setUp()
        let cluster = host.cluster
        try cluster.must("m1", "config", "create", "greet", "-", input: "#!/bin/sh\necho hello\n")
        let targets = [
            "/etc/key", "/var/run/secrets/x", "/var/run/secrets/app/token", "/run/configs/key", "/tmp/a b",
            String(repeating: "/d", count: 32), "/run/secrets/" + String(repeating: "n", count: 255),
        ]
        let flags =
            [
                "--read-only", "--user=app", "--config=source=greet,mode=0555",
                "--config=source=greet,target=/run/secrets/greet,mode=0555",
            ]
            + secretFlags(targets)
        // The second has `/var/run` as a link to `/run`, like most images.
        let services = [
            ("plain", flags), ("linked", flags + ["--mount=type=bind,source=\(host.shared)/var,target=/var"]),
        ]
        for (name, flags) in services {
            let created = try host.create(name, flags)
            try #require(created.code == 0, "\(created.all)")
            #expect(try host.shows("one", at: targets, in: name))
            #expect(try cluster.must("m1", "exec", "\(name).1", "/greet") == "hello")
        }
        let containers = try host.engine.containers().sorted()
        cluster.kill("m1")
        try cluster.start("m1", ["--engine", host.engine.address])
        try cluster.must("m1", "secret", "update", "k", "-", input: "two")
        for (name, _) in services {
            #expect(try host.shows("two", at: targets, in: name))
            #expect(
                try cluster.must("m1", "exec", "\(name).1", "sh", "-c", "/greet; /run/secrets/greet") == "hello\nhello")
        }
        #expect(try host.engine.containers().sorted() == containers)
        #expect(!cluster.log("m1").contains("did not receive an updated file"))
    }
}
