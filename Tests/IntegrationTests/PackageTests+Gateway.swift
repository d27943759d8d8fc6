import Testing

// Steps for a host with the package, before and after its upgrade.
extension PackageTests {
    /// Turns the host's gateway on, and starts a task with one of its own.
    func startGateways(on hosts: BootedHosts) throws {
        try hosts.must(1, "! systemctl is-active conclave-gateway && test -s /etc/conclave/conclave-gateway.conf")
        try hosts.must(1, "systemd-analyze security --threshold 26 conclave-gateway")
        try hosts.must(1, "conclave service create -d --name proxy --docker-api discover --process -- sleep 4343")
        try hosts.must(1, "echo 'docker-gateway = on' >>/etc/conclave/conclaved.conf && systemctl restart conclaved")
        try awaitGateways(on: hosts)
        try hosts.must(1, "pgrep --euid conclave-gateway >/run/of-host && pgrep -f '^/conclave-gateway' >/run/of-task")
        try hosts.must(1, "stat -c %u:%g:%a /run/conclave{/control,-gateway/docker}.sock | uniq -d | grep :660")
    }

    /// The upgrade has restarted the host's gateway, and not the task's.
    func checkUpgradedGateways(on hosts: BootedHosts) throws {
        try awaitGateways(on: hosts)
        try hosts.must(1, "pgrep --euid conclave-gateway | grep -vxf /run/of-host")
        try hosts.must(1, "pgrep -f '^/conclave-gateway' | cmp - /run/of-task")
        try hosts.must(1, "sed -i '/^docker-gateway/d' /etc/conclave/conclaved.conf && systemctl restart conclaved")
        try hosts.waitFor(1, "! systemctl is-active conclave-gateway && test ! -e /run/conclave-gateway")
        try hosts.must(1, "echo 'docker-gateway = on' >>/etc/conclave/conclaved.conf && systemctl restart conclaved")
        try awaitGateways(on: hosts)
    }

    private func awaitGateways(on hosts: BootedHosts) throws {
        try hosts.waitFor(1, "curl -sf --unix-socket /run/conclave-gateway/docker.sock d/services | grep proxy")
        try hosts.waitFor(1, "conclave exec proxy.1 curl -sf --unix-socket /run/docker.sock d/services | grep proxy")
    }
}
