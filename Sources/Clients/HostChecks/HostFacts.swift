import Text

/// The facts that a host reports about itself: lines `name=value`, printed by a shell script.
///
/// A script, since a host is checked before Conclave is installed on it. It needs only what every Debian has.
package struct HostFacts: Equatable, Sendable {
    private var values: [String: String] = [:]

    package init(_ output: String) {
        for line in output.split(separator: "\n") {
            guard let equals = line.firstIndex(of: "=") else { continue }
            values[String(line[..<equals])] = String(line[line.index(after: equals)...])
        }
    }

    /// Empty: the host did not report it.
    package subscript(name: String) -> String {
        get { values[name] ?? "" }
        set { values[name] = newValue }
    }

    package func number(_ name: String) -> Int64? { Int64(self[name]).flatMap { $0 >= 0 ? $0 : nil } }

    /// The first lines of every script: `say NAME VALUE` prints a fact.
    package static let preamble = #"""
        export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
        say() { printf '%s=%s\n' "$1" "$(printf %s "$2" | tr '\n' ' ')"; }

        """#

    /// The script for `Checks`, to be run as root. It changes the host only by one small file, for a moment, and by
    /// the modules that the kernel loads when it is asked for WireGuard, VXLAN and nftables.
    package static func script(stateDirectory: String, port: UInt16) -> String {
        preamble + #"""
            say begun "$(date +%s%N)"
            say kernel "$(uname -r)"
            say synchronised "$(timedatectl show --property NTPSynchronized --value 2>/dev/null)"
            say listening "$(cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | grep -c "$(printf ':%04X [0:]* 0A ' \#(port))")"
            folder=\#(stateDirectory.shellQuoted)
            while [ ! -d "$folder" ]; do folder=$(dirname "$folder"); done
            say free "$(df --block-size=1 --output=avail "$folder" | tail -n 1 | tr -d ' ')"
            if file=$(mktemp "$folder/.conclave-check.XXXXXX" 2>&1) && exec 3>"$file" && rm "$file"; then
                before=$(date +%s%N)
                why=$(dd if=/dev/zero of=/dev/fd/3 bs=4k count=10 oflag=dsync status=none 2>&1) &&
                    say sync "$((($(date +%s%N) - before) / 10))" || say unwritable "${why##*: }"
                exec 3>&-
            else
                say unwritable "${file##*: }"
            fi
            say swap "$(sed -n 's/^SwapTotal: *\([0-9]*\).*/\1/p' /proc/meminfo)"
            \#(networkScript(port: port))
            say ended "$(date +%s%N)"

            """#
    }

    /// What can be found out about mounts, the sandbox and engines without the daemon's code, which `conclaved diagnose`
    /// uses instead. Needs the `preamble`.
    package static var runnersScript: String {
        let answeringEngines = #"""
            use IO::Socket::UNIX;
            $| = 1;
            alarm 20;
            while (my ($name, $path) = splice @ARGV, 0, 2) {
                my $engine = IO::Socket::UNIX->new(Peer => $path) or next;
                print $engine "GET /_ping HTTP/1.0\r\n\r\n";
                print "$name " if <$engine> =~ / 200 /;
            }
            """#
        let engines = ["docker", "/run/docker.sock", "podman", "/run/podman/podman.sock"]
        return #"""
            try_mount() { unshare --mount mount "$@" conclave /dev 2>/dev/null; }
            say memory "$(try_mount -t tmpfs -o noswap && echo tmpfs || { try_mount -t ramfs && echo ramfs; })"
            if command -v bwrap >/dev/null; then
                say bubblewrap "$(bwrap --unshare-pid --as-pid-1 --unshare-ipc --unshare-uts --ro-bind / / --proc /proc \
                    --dev /dev --perms 1777 --tmpfs /tmp true 2>&1 && echo works)"
            fi
            say engines "$(\#(perlCommand(answeringEngines, engines)))"

            """#
    }

    /// A script that dials all `host:port` at once, and says for each `open`, or why not.
    package static func dialScript(_ addresses: [String]) -> String {
        let perl = #"""
            for my $to (@ARGV) {
                next if fork;
                my $open = IO::Socket::IP->new(PeerAddr => $to, Timeout => 4) || $!{ECONNRESET};
                syswrite STDOUT, "$to=" . ($open ? "open" : $@) . "\n";
                exit;
            }
            1 while wait > 0;
            """#
        return perlCommand(perl, addresses)
    }

    /// Every Debian has Perl, with its sockets.
    static func perlCommand(_ program: String, _ arguments: [String]) -> String {
        (["LC_ALL=C perl -MIO::Socket::IP -e"] + ([program] + arguments).map(\.shellQuoted)).joined(separator: " ")
    }
}
