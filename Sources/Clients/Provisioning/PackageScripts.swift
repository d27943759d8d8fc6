import Text

/// The scripts that put the package on a host.
///
/// apt writes to a file, so that an interruption of ssh can't end it halfway.
package enum PackageScripts {
    /// Reads the package from standard input, and installs it.
    package static func install(_ version: String) -> String {
        functions + #"""
            folder=$(mktemp -d /var/tmp/conclave.XXXXXX) || exit
            trap 'rm -r "$folder"' EXIT
            chmod 755 "$folder" && cd "$folder" && receive \#(version.shellQuoted) && attempt repair
            """#
    }

    /// Reads the package from standard input, and fetches what it depends on. Installs nothing.
    package static func stage(_ version: String) -> String {
        functions + PauseScripts.preamble + #"""
            rm -f staged && receive \#(version.shellQuoted) && attempt refresh --download-only || exit
            sync conclave.deb && echo \#(version.shellQuoted) >staged
            """#
    }

    /// Installs the staged package on a paused host.
    ///
    /// The programs and the unit of 0.1.0 would hide the package's, so they are renamed. The unit goes last, since it is
    /// what tells the next run that this remains to be done.
    package static let installStaged =
        functions + PauseScripts.preamble + #"""
            [ -e paused ] || { echo "the daemon is no longer paused" >&2; exit 1; }
            attempt repair || exit
            unit=/etc/systemd/system/conclaved.service
            grep -qs '^ExecStart=/usr/local/bin/conclaved .CONCLAVED_OPTIONS' $unit || exit 0
            for file in /usr/local/bin/conclave /usr/local/bin/conclaved $unit; do
                [ ! -e "$file" ] || mv "$file" "$file.0.1.0" || exit
            done
            systemctl daemon-reload && systemctl --quiet reenable conclaved
            """#

    /// A new machine often fetches apt's lists just now, and `apt-get update` has no option to wait for their lock.
    private static let functions = #"""
        export DEBIAN_FRONTEND=noninteractive LC_ALL=C
        receive() {
            cat >conclave.deb && dpkg-deb --fsys-tarfile conclave.deb >/dev/null || exit
            found=$(dpkg-deb --field conclave.deb Version)
            [ "$found" = "$1" ] || { echo "the package has version $found, which its name must say" >&2; exit 1; }
        }
        install() {
            apt-get install --yes --reinstall --allow-downgrades --no-remove --no-install-recommends -o DPkg::Lock::Timeout=300 \
                -o Dpkg::Options::=--force-confold "$@" ./conclave.deb
        }
        refresh() {
            for _ in $(seq 300); do
                apt-get update >lists 2>&1
                grep -q 'Could not get lock' lists || break
                sleep 1
            done
            cat lists
        }
        repair() {
            dpkg-query --show --showformat '${Status}' conclave | grep reinstreq && dpkg --force-confold --install conclave.deb
            dpkg --force-confold --configure --pending
            refresh
        }
        attempt() {
            remedy=$1 && shift
            { install "$@" || { $remedy; install "$@"; }; } >log 2>&1 || { tail -n 8 log >&2; return 1; }
        }

        """#
}
