import Foundation
import TestSupport
import TestTraits
import Testing

/// Users without root. `Tools/soak hosts` runs the longer scenarios of `Tests/Hosts`.
@Suite(.ownProcess, .serialized, .enabled(if: RealEngine.canRun, "Docker is needed"))
struct TeamTests {
    @Test func `the pages for a team work`() throws {
        let hosts = try Rig("team", ["m1": "docker"])
        defer { hosts.tearDown() }
        try hosts.control("image", ["busybox", "\(Rig.stacks)/Image"])
        try hosts.control("image", ["docker", "\(Rig.stacks)/Image", try hosts.must(on: "m1", "command -v docker")])
        try Tour.team.followPages(on: hosts)
    }

    @Test func `no restricted field gets a canary, and only a job with the right token logs in`() throws {
        try expectHostScenarios("canary", "tokens")
    }

    @Test func `the jobs for GitHub and GitLab deploy from the client's image`() throws {
        try expectHostScenarios("ci-short")
    }

    @Test func `a registry with its own authority is trusted, and a laptop's untried login waits`() throws {
        try expectHostScenarios("own-authority")
    }

    @Test func `no allowance leads further than it says, and a leaver is really gone`() throws {
        try expectHostScenarios("detours")
    }

    @Test func `a deploy that waits names the cause of each usual mistake`() throws {
        try expectHostScenarios("mistakes")
    }

    @Test func `a deployer reaches her tasks' ports and files, and nobody else does`() throws {
        try expectHostScenarios("reach")
    }

    @Test func `a user's console shows its stack and logs, and acts only after a confirmation`() throws {
        let cluster = try TestCluster("console")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: [])
        let worker = "shop_order-confirmation-mailer-eu-central"
        for (stack, name) in [("shop", "shop_web"), ("shop", worker), ("mail", "mail_web")] {
            let (label, secret) = ("conclave.stack.namespace=\(stack)", "\(name)_key")
            try cluster.must(
                "m1", "secret", "create", "-l", label, "--generate", "hex:8", "--rotate-every", "30d", secret)
            try cluster.must(
                "m1", "service", "create", "-d", "-l", label, "--name", name, "--secret", secret, "--process", "--",
                "sh", "-c",
                "echo '<b>ready</b>'; exec sleep 1000")
        }
        let credential = try cluster.must(
            "m1", "user", "add", "eve", "--role", "operate", "--stack", "shop", "--logs", "--key")
        let console = try Running(
            productsFolder.path + "/conclave", ["console"], environment: ["CONCLAVE_CREDENTIAL": credential])
        defer {
            kill(console.pid, SIGKILL)
            _ = console.wait()
        }
        try cluster.waitUntil("the console prints its address") { console.output.hasSuffix("\n") }
        let browser = try Browser(in: cluster.base.path)
        defer { browser.close() }
        func waitShown(_ texts: String...) throws {
            try cluster.waitUntil("the page shows \(texts)") {
                try texts.allSatisfy(browser.evaluate("document.body.innerText").contains)
            }
        }
        func click(_ text: String, in place: String = "main") throws {
            let choice =
                "[...document.querySelectorAll('\(place) :is(a, button)')].find((each) => each.textContent == '\(text)')"
            try cluster.waitUntil("\(text) can be clicked") { try browser.evaluate("\(choice).click()") == "undefined" }
        }
        func act(_ label: String, until shown: String) throws {
            try click(label)
            try click(label, in: "dialog")
            try waitShown(shown)
        }

        try browser.call("Page.navigate", ["url": console.output.filter { $0 != "\n" }])
        try waitShown("as eve", worker, "1/1 running")
        #expect(try !browser.evaluate("document.body.innerText").contains("mail_"))
        try browser.photograph("console")
        try click("shop")
        try click("Logs")
        try waitShown("<b>ready</b>", "shop_web.1")
        try browser.photograph("console-logs")

        try click("Details")
        try click("shop_web")
        try click("Restart")
        try click("Cancel", in: "dialog")
        try click("Scale")
        _ = try browser.evaluate("document.querySelector('#replicas').value = 2")
        try browser.photograph("console-confirm")
        try click("Scale", in: "dialog")
        try cluster.waitRunning("m1", "shop_web", 2)
        #expect(try cluster.must("m1", "audit").matches(of: /"eve@[^"]*","Action":"service\.update"/).count == 1)

        try click("shop_web_key")
        try act("Rotate", until: "A new version")
        try waitShown("v2 on 2/2 tasks")
        try cluster.must("m1", "secret", "rotate", "--parallelism", "1", "--delay", "1h", "shop_web_key")
        // Until then the buttons belong to the earlier rollout.
        try waitShown("v3")
        try act("Pause", until: "The rollout is paused.")
        try act("Resume", until: "The rollout continues.")
        try act("Abort", until: "is being rolled back")
        try browser.photograph("console-secret")

        let post =
            "fetch('action?verb=restart&name=shop_web', {method: 'POST'}).then((answer) => window.code = answer.status)"
        _ = try browser.evaluate(post)
        try cluster.waitUntil("a request without the token is refused") { try browser.evaluate("window.code") == "401" }

        try cluster.must("m1", "permit", "add", "eve", "deploy", "--stack", "shop")
        try cluster.must("m1", "stack", "allow", "shop", "--root")
        let crash = "-c 'echo first; echo \"<i>no login</i> with $(cat /run/secrets/\(worker)_key)\"; exit 3'"
        try cluster.must("m1", "service", "update", "-d", "--args", crash, "--limit-memory", "64M", worker)
        _ = try browser.evaluate("location.hash = 'kind=service&name=\(worker)'")
        try waitShown("non-zero exit (3)", "first\n<i>no login</i> with ***", "Changed by the last deploy", "64")
        try browser.photograph("console-cause")
        try click("Logs")
        try cluster.waitUntil("the log is in the command's order") {
            try browser.evaluate("/ready[^]*first[^]*no login/.test(document.body.innerText)") == "true"
        }
        try click("Details")
        try act("Roll back", until: "is being rolled back")
        try waitShown("1/1 running", "rollback completed", "%", "iB")
        try browser.photograph("console-usage")
    }
}
