import Testing

// Steps for the hosts that have followed the page on systemd units: a manager with the package, and a worker.
extension PackageTests {
    /// A unit on the worker that reads a credential, and fails to start with a bad one.
    func checkCredentialsAndErrors(on hosts: BootedHosts) throws {
        try hosts.must(
            2, "cat >/etc/systemd/system/mailer.service && systemctl enable mailer",
            input: """
                [Service]
                Type=notify
                NotifyAccess=all
                ExecStart=sh -ec 'grep -v bad "$$CREDENTIALS_DIRECTORY/mail" >/run/mailer; systemd-notify --ready; exec sleep 9999'
                [Install]
                WantedBy=multi-user.target
                """)
        for (grant, reason) in [("none-such", "none-such"), ("shop", "host2")] {
            #expect(try hosts.run(2, "conclave grant attach \(grant) mailer").output.contains(reason))
            #expect(try hosts.run(2, "systemctl start conclave-grant@\(grant)").code != 0)
            try hosts.waitFor(2, "journalctl -o cat --unit conclave-grant@\(grant) -t conclave | grep \(reason)")
        }
        try hosts.must(
            1,
            "echo one | conclave secret create mail - && conclave grant create mail-out --node host2 --secret mail --on-change restart"
        )
        try hosts.must(2, "conclave grant attach --credentials --now mail-out mailer && grep -x one /run/mailer")
        try hosts.waitFor(1, "conclave grant ps --no-trunc mail-out | grep mailer")
        let update = "conclave secret update --monitor 1s --wait mail -"
        let runsWithTwo = "systemctl is-active mailer && grep -x two /run/mailer"
        try hosts.must(1, "echo two | \(update)")
        try hosts.must(2, runsWithTwo)
        let refused = try hosts.run(1, "echo bad | \(update)")
        #expect(refused.code == 11 && refused.output.contains("mailer"), "\(refused.all)")
        try hosts.waitFor(2, runsWithTwo)

        try hosts.must(
            2, "systemctl stop conclaved && systemctl reset-failed && systemctl restart mailer && \(runsWithTwo)")
        try hosts.must(1, "systemctl stop conclaved")
        try hosts.control("reboot", "2")
        try hosts.waitFor(2, "systemctl status conclave-grant@mail-out | grep 'Status:.*manager'")
        #expect(try hosts.run(2, "test -e /run/mailer").code == 1)
        try hosts.must(1, "systemctl start conclaved")
        try hosts.waitFor(2, runsWithTwo)
    }

    func checkUnitsWithoutMainProcess(on hosts: BootedHosts) throws {
        let start =
            "systemd-run --no-block -p Requires=conclave-grant@shop.service -p After=conclave-grant@shop.service"
        try hosts.must(
            1,
            "\(start) --unit job -p Type=oneshot sleep 9999 && \(start) --unit script -p Type=forking "
                + "-p GuessMainPID=no -p ExecReload='/bin/touch /run/reloaded' sh -c 'sleep 9999 &'")
        try hosts.waitFor(1, "conclave grant ps --no-trunc shop | grep job.service | grep script.service")
        try hosts.must(1, "echo s3cret3 | conclave secret update --monitor 1s --wait shop-password -")
        try hosts.must(1, "test -e /run/reloaded && systemctl stop job script && systemctl reset-failed")
    }

    /// curl stands in for the engines, which these hosts do not have.
    func checkPluginSetting(on hosts: BootedHosts) throws {
        func call(_ verb: String) throws -> String {
            let socket = "/run/docker/plugins/conclave.sock"
            return try hosts.run(
                1, #"curl -s --unix-socket \#(socket) -d '{"Name":"shop"}' plugin/VolumeDriver.\#(verb)"#
            ).output
        }
        let (settings, podman) = ("/etc/conclave/conclaved.conf", "/etc/containers/containers.conf.d/conclave.conf")
        try hosts.must(
            1, "test ! -e /run/docker && echo 'volume-plugin = on' >>\(settings) && systemctl restart conclaved")
        #expect(
            try hosts.must(1, "cat \(podman)")
                == "[engine.volume_plugins]\nconclave = \"/run/docker/plugins/conclave.sock\"\n")
        #expect(try call("Create") == "{}")
        #expect(try eventually { try call("Mount").contains("/run/conclave/grants/shop") })
        try hosts.must(1, "systemd-analyze security --threshold 15 conclave-volumes")

        // At boot the plugin knows its volumes, although the daemon can't start.
        try hosts.must(1, "echo mistake >>\(settings)")
        try hosts.control("reboot", "1")
        #expect(try call("Get").contains(#""Grant":"shop""#))
        #expect(try call("Mount").contains("conclave grant shop: Cannot connect"))
        try hosts.must(1, "sed -i '/^mistake/d; /^volume-plugin/d' \(settings) && systemctl restart conclaved")
        try hosts.must(1, "test ! -e \(podman) && ! systemctl is-enabled conclave-volumes.socket")
    }
}
