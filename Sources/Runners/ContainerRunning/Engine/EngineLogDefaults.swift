import Text

/// An engine's log settings for a container that names no log driver.
package struct EngineLogDefaults: Equatable {
    /// Whether the engine's settings are left in force. Otherwise it would write a file without a bound, or its
    /// owner has chosen nothing.
    package private(set) var areChosen = false

    /// - Parameters:
    ///   - driver: as the engine's `info` names it; that does not tell the options.
    ///   - arguments: the command line of the engine's process.
    ///   - read: gives the text of a file.
    package init(docker driver: String, arguments: [String], read: (String) -> String?) {
        guard ["", "json-file"].contains(driver) else {
            areChosen = true
            return
        }
        let words = arguments.flatMap {
            $0.hasPrefix("--") ? $0.split(separator: "=", maxSplits: 1).map(String.init) : [$0]
        }
        func values(of flag: String) -> [String] { zip(words, words.dropFirst()).filter { $0.0 == flag }.map(\.1) }
        let settings = read(values(of: "--config-file").last ?? "/etc/docker/daemon.json").flatMap {
            try? JSON.read($0)
        }
        let flagged = values(of: "--log-opt").last { $0.hasPrefix("max-size=") }.map {
            String($0.dropFirst("max-size=".count))
        }
        areChosen = !["", "-1"].contains(flagged ?? settings?["log-opts"]?["max-size"]?.string ?? "")
    }

    /// Podman is not asked, since its `info` takes a second.
    ///
    /// - Parameter settings: the text of `containers.conf`.
    package init(podman settings: String) {
        let driver = settings.split(whereSeparator: \.isNewline).compactMap { line -> Substring? in
            let parts = line.prefix { $0 != "#" }.filter { !$0.isWhitespace && $0 != "\"" && $0 != "'" }.split(
                separator: "=")
            return parts.count == 2 && parts[0] == "log_driver" ? parts[1] : nil
        }.last
        areChosen = ["journald", "none"].contains(driver)
    }
}
