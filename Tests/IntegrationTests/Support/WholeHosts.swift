import DaemonTools
import Foundation
import TestSupport

/// Hosts on which commands run as a user types them, with no option for paths or ports: `host1` at 10.0.0.11, and so on.
///
/// Each has its own network, processes, name, `/run`, `/tmp` and `/srv`, and keeps its changes to `/etc`, `/var/lib` and
/// `/usr/local` in memory. Commands begin in a home folder that holds `conclave` and `conclaved`.
final class WholeHosts: Hosts {
    private let network: TestNetwork
    private let base = "/var/tmp/conclave-test-hosts-\(UUID().uuidString.prefix(8))"
    /// The `unshare` process of each host, whose child is that host's process 1.
    private var holders: [Running] = []

    init(_ count: Int) throws {
        network = try TestNetwork(hosts: count, subnet: "10.0.0")
        do {
            for host in 1...count {
                try boot(host)
                try must(host, "ln -sf ~/conclave ~/conclaved ~/conclave-gateway /usr/local/bin")
            }
        } catch {
            tearDown()
            throw error
        }
    }

    /// The path at which a host finds the repository's `Tools`.
    func tools(_ host: Int) -> String { "\(base)/\(host)/Tools" }

    /// Copies a program into a host's `PATH`, from a folder that the host may not see.
    func installProgram(_ path: String, on host: Int) throws { try copyIn(path, to: "/usr/local/bin", on: host) }

    /// Copies a file or a folder into a folder of a host.
    func copyIn(_ path: String, to folder: String, on host: Int) throws {
        let copy = try IntegrationTests.run("/bin/cp", ["-rH", path, "/proc/\(holders[host - 1].pid)/root\(folder)/"])
        guard copy.code == 0 else { throw TestFailure(copy.all) }
    }

    private func boot(_ host: Int) throws {
        try FileManager.default.createDirectory(atPath: "\(base)/\(host)", withIntermediateDirectories: true)
        // The repository may be in a folder that the following mounts cover.
        let script = """
            echo host\(host) >/proc/sys/kernel/hostname
            mount -t tmpfs -o mode=755 host \(base)/\(host); cd \(base)/\(host); mkdir home Tools
            mount --bind "$0/Tools" Tools
            for p in conclave{,d,-driver,-gateway}; do touch home/$p; mount --bind "$1/$p" home/$p; done
            # A host has the cluster's networks only if its test copies this program to the others.
            touch conclave-net; mount --bind "$1/conclave-net" conclave-net
            # A whiteout hides this machine's own state directory.
            mkdir -p var/lib/upper; mknod var/lib/upper/conclave c 0 0
            for f in etc var/lib usr/local; do
                mkdir -p $f/upper $f/work
                mount -t overlay -o lowerdir=/$f,upperdir=$PWD/$f/upper,workdir=$PWD/$f/work host /$f
            done
            rm -f /usr/local/bin/conclave /usr/local/bin/conclaved
            for f in run srv; do mount -t tmpfs -o mode=755 host /$f; done
            mount -t tmpfs host /tmp
            echo up
            while :; do sleep 1000 & wait; done
            """
        let words =
            enteringNetwork(network.namespace(host)) + [
                "unshare", "--mount", "--uts", "--pid", "--kill-child", "--mount-proc", "bash", "-ec", script,
                Repository.root.path, productsFolder.path,
            ]
        let holder = try Running(words[0], Array(words.dropFirst()))
        holders.append(holder)
        guard eventually({ !holder.output.isEmpty || !holder.isRunning }), holder.isRunning else {
            throw TestFailure("host\(host) did not come up: \(holder.errors)")
        }
    }

    func run(_ host: Int, _ line: String, input: String?) throws -> Finished {
        let (spaces, home) = ("/proc/\(holders[host - 1].pid)/ns", "\(base)/\(host)/home")
        return try IntegrationTests.run(
            "/usr/bin/nsenter",
            [
                "--mount=\(spaces)/mnt", "--uts=\(spaces)/uts", "--net=\(spaces)/net",
                "--pid=\(spaces)/pid_for_children", "env", "-i", "HOME=\(home)", "LANG=C.UTF-8",
                "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "timeout", "--foreground",
                "\(scaled(300))",
                "bash", "-c", "cd; exec 2>&1; \(line)",
            ], input: input.map { Data($0.utf8) })
    }

    /// Starts a host's daemon, after ending the one that was started here before; its log is `conclaved.log`.
    func startDaemon(_ host: Int, _ options: String = "") throws {
        try must(host, "[ ! -e pid ] || { kill $(cat pid); tail --pid $(cat pid) -s 0.05 -f /dev/null; }")
        try must(host, "conclaved \(options) >>conclaved.log 2>&1 & echo $! >pid")
        guard try eventually({ try run(host, "conclave status --local").code == 0 }) else {
            throw TestFailure("the daemon of host\(host) did not come up:\n\(try log(host))")
        }
    }

    func log(_ host: Int) throws -> String { try must(host, "cat conclaved.log") }

    /// Ends every process of every host. A node leaves first, so that its tasks' control groups are removed.
    func tearDown() {
        for (index, holder) in holders.enumerated().reversed() {
            if holder.isRunning { _ = try? run(index + 1, "./conclave swarm leave --force --discard") }
            kill(holder.pid, SIGKILL)
            _ = holder.wait()
        }
        network.tearDown()
        try? FileManager.default.removeItem(atPath: base)
    }
}
