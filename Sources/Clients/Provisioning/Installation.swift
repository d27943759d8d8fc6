import HostChecks
import Meanings
import Model
import Text

/// The daemon's settings and files on a host. They can be read while the daemon is stopped, and in every release.
package struct Installation: Equatable, Sendable {
    /// A `hold-level` in the daemon's settings.
    struct Hold: Equatable, Sendable {
        /// `FILE:LINE`.
        var place: String
        var level: Int64
    }

    var holds: [Hold]
    /// The state directory, without symbolic links.
    var directory: String
    /// For a manager, the highest level that its store has reached; `nil`: the directory holds no node.
    var stateLevel: Int64?
    var stateBytes: Int64
    /// The room for a copy of the state directory.
    var freeBytes: Int64
    /// The complete copies of the state directory.
    var copies: [String]
    /// Whether the daemon has a process.
    var isRunning: Bool
    /// Whether an upgrade keeps the daemon from starting.
    var isPaused: Bool
    /// Whether the state directory was copied since the daemon was paused.
    var isCopied: Bool
    /// The version of the package that is uploaded and installable; empty: none is.
    var staged: String
    /// Whether the unit is that of 0.1.0, which had no package.
    var isUnpackaged: Bool
    /// Whether that unit has options for which there is no settings file yet.
    var hasUnmovedOptions: Bool

    /// Holds the uploaded package and the marks of an upgrade, until the daemon starts again.
    static let workFolder = "/var/lib/conclave-upgrade"

    /// Sets `$state` to the state directory, and defines `settings OPTION VARIABLE`. That prints `FILE:LINE:VALUE` for
    /// each place that sets an option, the one that counts last. `conclaved config show` would miss the unit's options.
    ///
    /// The names of copies begin with `$copies`. They lie beside the state directory, or inside if that is a file system of
    /// its own: it may be the only one that is encrypted.
    static let settingsScript = #"""
        unit_files=$(systemctl show --property FragmentPath,DropInPaths,EnvironmentFiles --value conclaved 2>/dev/null | sed 's/ (ignore_errors.*//')
        in_unit() {
            for file in $unit_files /etc/systemd/system/conclaved.service.d/*.conf; do grep -Hns '' "$file"; done |
                sed -nE "/^[^:]*:[0-9]+:\s*[#;]/d; s/^([^:]*:[0-9]+):.*$1[\"']?([^\"' ]+).*/\1:\2/p"
        }
        outside_file() {
            systemctl show-environment 2>/dev/null | sed -n "s/^CONCLAVED_$2=/systemctl show-environment:1:/p"
            in_unit "CONCLAVED_$2="
            in_unit "--$1[= ]+"
        }
        last_value() { tail -n 1 | cut -d : -f 3-; }
        config=$(outside_file config CONFIG | last_value)
        settings() {
            grep -Hns '' "${config:-/etc/conclave/conclaved.conf}" |
                sed -nE "s/\s+(#.*)?\$//; s/^([^:]*:[0-9]+):[^a-z#]*$1\s*=\s*\"?([^\"]+)\"?\$/\1:\2/p"
            outside_file "$1" "$2"
        }
        state=$(settings state-dir STATE_DIR | last_value)
        state=$(readlink -m "${state:-/var/lib/conclave}")
        if mountpoint -q "$state"; then copies=$state/; else copies=$state.; fi

        """#

    /// Needs `HostFacts.preamble`.
    static let script =
        settingsScript + #"""
            say holds "$(settings hold-level HOLD_LEVEL | sort -u | sed 's/$/,/')"
            say directory "$state"
            say identity "$(od -An -tu1 -N2 "$state/identity" 2>/dev/null)"
            bytes() { du --total --summarize --one-file-system --exclude="$state/copy-of-*" --block-size=1 "$@" 2>/dev/null | tail -n 1 | cut -f 1; }
            say state-bytes "$(bytes "$state" "$state/log/." "$state/snapshots/.")"
            say partial-bytes "$(bytes "${copies}partial-copy")"
            say room "$(df --block-size=1 --output=avail "${copies%/*}/" 2>/dev/null | tail -n 1 | tr -d ' ')"
            say copies "$(ls -dv "$copies"copy-of-* 2>/dev/null | sed 's/$/,/')"
            say process "$(systemctl show --property MainPID --value conclaved 2>/dev/null)"
            say marks "$(ls \#(workFolder) 2>/dev/null)"
            say staged "$(cat \#(workFolder)/staged 2>/dev/null)"
            if grep -qs '^ExecStart=/usr/local/bin/conclaved .CONCLAVED_OPTIONS' /etc/systemd/system/conclaved.service; then
                say unpackaged yes
                [ -e /etc/conclave/conclaved.conf ] || say options "$(grep -cs '^CONCLAVED_OPTIONS=.*--' /etc/default/conclaved)"
            fi

            """#

    init(_ facts: HostFacts) {
        func list(_ name: String) -> [String] {
            facts[name].split(separator: ",").map { String($0.drop { $0 == " " }).printable }
        }
        func bytes(_ name: String) -> Int64 { min(facts.number(name) ?? 0, 1 << 60) }
        holds = list("holds").compactMap { line in
            guard let colon = line.lastIndex(of: ":"), let level = Int64(line[colon...].dropFirst()) else { return nil }
            return Hold(place: String(line[..<colon]), level: level)
        }
        directory = facts["directory"].printable
        stateLevel = Self.level(ofIdentity: facts["identity"].split(separator: " ").compactMap { UInt8($0) })
        stateBytes = bytes("state-bytes")
        freeBytes = bytes("room") + bytes("partial-bytes")
        copies = list("copies")
        isRunning = facts.number("process") ?? 0 > 0
        let marks = facts["marks"].split(separator: " ")
        isPaused = marks.contains("paused")
        isCopied = isPaused && marks.contains("copied")
        staged = facts["staged"]
        isUnpackaged = facts["unpackaged"] == "yes"
        hasUnmovedOptions = facts.number("options") ?? 0 > 0
    }

    /// A `NodeIdentity` begins with the tag of its field `version`, and then with that number, which rises with the level.
    private static func level(ofIdentity start: [UInt8]) -> Int64? {
        guard start.count == 2, start[0] == 8 else { return nil }
        guard start[1] >= NodeIdentity.currentVersion else { return 1 }
        return Int64(start[1]) - Int64(NodeIdentity.currentVersion) + Int64(FeatureLevel.lowest)
    }
}
