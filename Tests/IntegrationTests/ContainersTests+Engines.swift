import Foundation
import Testing

extension ContainersTests {
    @Test(arguments: RealEngine.kinds)
    func `a stack follows its tag on request, and a registry's refusals are named`(_ kind: String) throws {
        let engine = try RealEngine(kind)
        defer { engine.stop() }
        let registry = try RealRegistry(engine, user: "ann", password: "right")
        defer { registry.stop() }
        let cluster = try cluster("resolve", engine)
        defer { cluster.tearDown() }
        @discardableResult
        func conclave(_ line: String, password: String = "right") throws -> String {
            let finished = try cluster.conclave(
                "m1", arguments: line.split(separator: " ").map(String.init),
                environment: registry.helperLogin(user: "ann", password: password, in: engine.folder))
            #expect(finished.code == 0, "\(line): \(finished.all)")
            return finished.all
        }
        #expect(try !conclave("node inspect m1 w1").contains("still looking"))
        #expect(cluster.log("w1").contains("the container engine is \(kind.capitalized)"))

        let image = "\(registry.host)/busybox:1"
        let file = cluster.base.appending(path: "shop.yml")
        let stack = """
            services:
              web:
                image: \(image)
                entrypoint: [/bin/sleep, "1000000"]
                stop_grace_period: 0s
                networks: [host]
                deploy: {update_config: {monitor: 100ms}}
            networks: {host: {external: true}}
            """
        try Data(stack.utf8).write(to: file)
        let deploy = "stack deploy --wait -c \(file.path) shop"
        func isPinnedToTag() throws -> Bool {
            let digest = try registry.digest(user: "ann", password: "right")
            return try eventually { try conclave("service ls --no-trunc").contains(digest) }
        }
        try conclave("\(deploy) --with-registry-auth --resolve-image never")
        #expect(try !conclave("service ls --no-trunc").contains("@sha256"))
        try conclave("\(deploy) --resolve-image always")
        #expect(try isPinnedToTag())
        #expect(try conclave("\(deploy) --resolve-image always").contains("Nothing has changed"))
        #expect(try conclave(deploy).contains("in stack shop\nUnchanged tags keep their images; --resolve-image"))
        try registry.moveTag()
        #expect(try conclave(deploy).contains("the image's tag has moved for shop_web"))
        let stale = try conclave("\(deploy) --resolve-image always", password: "wrong")
        #expect(stale.contains("stale") && stale.contains("Nothing has changed"), "\(stale)")
        try conclave("\(deploy) --resolve-image always")
        #expect(try isPinnedToTag())

        // The image's own health check, and an image that needs no login beside the helper.
        let create = "service create -d --with-registry-auth --network none --restart-condition none"
        try conclave("\(create) --name ill --stop-grace-period 0s \(registry.host)/busybox:ill sleep 1000")
        #expect(try eventually(within: 30) { try conclave("service ps --no-trunc ill").contains("unhealthy") })
        #expect(try conclave("\(create) --name public --replicas 0 centos true").contains("has no login"))

        // A wrong login is stored only if there is none.
        try conclave("service rm ill")
        let login = "registry-\(registry.host.replacing(":", with: "-"))"
        #expect(try eventually(within: 30) { try cluster.conclave("m1", "secret", "rm", login).code == 0 })
        try registry.limitRate()
        for (password, named) in [("wrong", "stale"), ("right", "rate limit")] {
            let said = try conclave("service update --with-registry-auth --image \(image) shop_web", password: password)
            for text in [said, try conclave("service ps --no-trunc shop_web"), cluster.log("w1")] {
                #expect(text.contains("\(image) was not resolved") && text.contains(named), "\(text)")
            }
        }

        // While the registry is away, the service keeps its digest and its task.
        let tasks = try conclave("service ps -q --filter desired-state=running shop_web")
        let pinned = try conclave("service ls --no-trunc --format {{.Image}}")
        registry.stop()
        for line in ["\(deploy) --resolve-image always", "service update --image \(image) shop_web"] {
            #expect(try conclave(line).contains("service shop_web keeps its digest"), "\(line)")
            #expect(try conclave("service ls --no-trunc --format {{.Image}}") == pinned, "\(line)")
            #expect(try conclave("service ps -q --filter desired-state=running shop_web") == tasks, "\(line)")
        }
    }

    @Test func `a file's owner reads it where Docker remaps users, also after a rotation`() throws {
        let hosts = try Rig("remap", ["m1": "remapped"])
        defer { hosts.tearDown() }
        try hosts.must(
            on: "m1",
            """
            printf one | conclave secret create key - && conclave service create -d --name app --network none \
            --user 1000 --secret source=key,uid=1000,gid=1000,mode=0400 centos sleep 1000
            """)
        try hosts.cluster.waitRunning("m1", "app", 1)
        let read = "conclave exec app.1 sh -c 'stat -Lc %u:%g /run/secrets/key; cat /run/secrets/key'"
        #expect(try hosts.must(on: "m1", read) == "1000:1000\none")
        try hosts.control("daemon", ["m1"])
        try hosts.must(on: "m1", "printf two | conclave secret update key -")
        #expect(try eventually { try hosts.run(on: "m1", read).output == "1000:1000\ntwo" })
    }
}
