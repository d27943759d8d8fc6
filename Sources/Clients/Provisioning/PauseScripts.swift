/// The scripts that pause a daemon for an upgrade, copy its state, and start it again.
///
/// A paused daemon is stopped, and systemd refuses to start it: for the package's own restart, and after a reboot too. So
/// a copy that was made during a pause stays current until the pause ends.
package enum PauseScripts {
    /// The script of an interrupted run may still be at work, so each takes a lock.
    static let preamble = #"""
        exec 9>/run/conclave-upgrade.lock && flock 9 || exit
        [ -d \#(Installation.workFolder) ] || mkdir -m 755 \#(Installation.workFolder) || exit
        cd \#(Installation.workFolder) || exit

        """#

    /// The file whose removal ends a pause.
    static let mark = "\(Installation.workFolder)/paused"
    private static let dropIn = "/etc/systemd/system/conclaved.service.d/paused-for-upgrade.conf"

    /// An earlier copy is out of date if the daemon has run since.
    package static let pause =
        preamble + #"""
            [ -e paused ] && ! systemctl --quiet is-active conclaved || rm -f copied
            mkdir -p "$(dirname \#(dropIn))" || exit
            printf '%s\n' '# Written by conclave cluster up --upgrade, which removes it when it starts the daemon again.' \
                '[Unit]' 'AssertPathExists=!\#(mark)' >\#(dropIn) || exit
            systemctl daemon-reload && touch paused && sync . \#(dropIn) && systemctl stop conclaved
            """#

    /// Copies the state directory to a new name, which tells the version that was installed. The copy gets that
    /// name only when it is complete and on disk. It leaves out other file systems, on which tasks may have their secrets,
    /// except those of the log.
    package static let copy =
        preamble + Installation.settingsScript + #"""
            [ ! -e copied ] || exit 0
            exec 8<"$state/LOCK" && flock --nonblock 8 || { echo "a daemon still uses $state" >&2; exit 1; }
            version=$(dpkg-query --show --showformat '${Version}' conclave 2>/dev/null)
            [ ! -e /usr/local/bin/conclaved ] || version=0.1.0
            name=${copies}copy-of-${version:-unknown} partial=${copies}partial-copy
            copy=$name number=1
            while [ -e "$copy" ]; do number=$((number + 1)) && copy=$name.$number; done
            trap 'rm -rf "$partial"' EXIT
            rm -rf "$partial" && mkdir -m 700 "$partial" || exit
            find "$state" -mindepth 1 -maxdepth 1 ! -name 'copy-of-*' ! -name partial-copy ! -exec mountpoint -q {} ';' \
                -exec cp -a --one-file-system -t "$partial" {} + || exit
            for part in log snapshots; do
                [ -L "$state/$part" ] || mountpoint -q "$state/$part" || continue
                rm -rf "${partial:?}/$part" && cp -a "$state/$part/." "$partial/$part" || exit
            done
            sync --file-system "$partial" && mv -T "$partial" "$copy" && sync "${copies%/*}/" && echo "$copy" >copied
            """#

    /// Ends the pause, and starts the daemon. The units of 0.1.0 don't wait until it answers.
    package static let resume =
        preamble + #"""
            rm -f paused \#(dropIn) && rm -r \#(Installation.workFolder) && cd / && systemctl daemon-reload || exit
            rmdir "$(dirname \#(dropIn))" 2>/dev/null
            if systemctl start conclaved 2>/dev/null; then
                for _ in $(seq 20); do
                    [ -z "$(conclave --timeout 3s status --local --format json 2>/dev/null)" ] || exit 0
                    sleep 1
                done
            fi
            journalctl --identifier conclaved --output cat --lines 3 >&2
            exit 1
            """#

    /// Deletes the copy of this pause. For a daemon that starts again without an upgrade, after which the copy is only a
    /// second place with its keys.
    package static let discardCopy =
        preamble + #"""
            [ -s copied ] || exit 0
            copy=$(cat copied) && rm copied && rm -rf "$copy"
            """#

    /// Deletes the uploaded package of a host that is not paused: the next run may bring a corrected one.
    package static let discardStaged = preamble + "[ -e paused ] || rm -r \(Installation.workFolder)"

    /// Prints a manager's sealed keyring, whose slots tell which keys open it.
    package static let printKeyring =
        Installation.settingsScript + #"cat "$state/keyring" || cat "$state/keyring.copy""#
}
