import DriverContract
import Text

/// One order with lego 4 or 5, which differ in their command lines, their accounts' folders and their logs.
struct Lego {
    private let program: ClientProgram
    private let run: DriverRun
    private let isFive: Bool
    private let folder = DriverRun.temporaryPath("lego")

    init(_ run: DriverRun) throws(Failure) {
        self.run = run
        program = try ClientProgram(of: run.driver)
        isFive = program.version.isAtLeast([5])
    }

    private var keyType: String { run["key-type"] == "rsa" ? "rsa2048" : "ec256" }

    /// The folders from lego's own down to that of the account.
    private var accountParts: [String] {
        let url = ServerURL(run["server"])
        let server = [url?.host, url?.port].compactMap(\.self).joined(separator: ":")
        return [folder, "accounts", server.replacing(":", with: "_"), run["email"]]
    }

    private var accountFile: String { (accountParts + ["account.json"]).joined(separator: "/") }

    /// Whether the authority has confirmed the account in this run. Both versions then store its status.
    var hasAccount: Bool {
        String(decoding: (try? Files.readBytes(at: accountFile)) ?? [], as: UTF8.self).contains("\"status\"")
    }
}

// MARK: - The order

extension Lego {
    /// Returns the cause of the failure; `nil`: the certificate is there.
    func orderCertificate(for names: [String], accountKey: String) throws(Failure) -> String? {
        let keyPath = try storeAccount(key: accountKey)
        let unawaited = isFive ? ["dns.propagation.disable-ans", "dns.propagation.disable-rns"] : ["dns.disable-cp"]
        let options =
            ["accept-tos", "dns=\(run["provider"])"] + names.map { "domains=\($0)" }
            + CertificateContract.names(in: run["resolvers"]).map { "dns.resolvers=\($0)" }
            + (run.isOn("await-propagation") ? [] : unawaited)
        let cause = try runCommand(["run"], in: folder, options)
        guard isFive, cause?.contains("accountDoesNotExist") == true else { return cause }
        // Version 5 registers only keys of its own making. So it registers one, and then changes it to ours.
        let other = DriverRun.temporaryPath("lego-account")
        if let cause = try runCommand(["accounts", "register"], in: other, ["accept-tos"]) { return cause }
        if let cause = try runCommand(["accounts", "keyrollover"], in: other, ["private-key=\(keyPath)"], input: "Y\n")
        {
            return cause
        }
        return try runCommand(["run"], in: folder, options)
    }

    /// The blocks of PEM in the ordered certificate's `.crt` or `.key`.
    func readResult(_ ending: String) throws(Failure) -> String {
        let name = try Files.names(in: "\(folder)/certificates").first {
            $0.hasSuffix(ending) && !$0.hasSuffix(".issuer.crt")
        }
        let bytes = try Files.readBytes(at: "\(folder)/certificates/\(name ?? ending)")
        return OpenSSL.blocks(in: String(decoding: bytes, as: UTF8.self)).joined()
    }

    /// Puts the key where lego looks for it, and returns that path.
    private func storeAccount(key: String) throws(Failure) -> String {
        var path = ""
        for part in accountParts + (isFive ? [] : ["keys"]) {
            path += part + "/"
            try Files.makeFolder(path)
        }
        path += "\(run["email"]).key"
        try Files.writeText(key, at: path)
        if isFive {
            // Without this file, version 5 replaces the key. With it, it asks the authority for the key's account.
            let account: JSON = [
                "id": JSON(run["email"]), "email": JSON(run["email"]), "keyType": JSON(keyType.uppercased()),
                "server": JSON(run["server"]),
            ]
            try Files.writeText(account.text, at: accountFile)
        }
        return path
    }

    /// Returns the cause of a failure.
    private func runCommand(_ command: [String], in path: String, _ options: [String], input: String = "")
        throws(Failure) -> String?
    {
        let common = ["path=\(path)", "server=\(run["server"])", "email=\(run["email"])", "key-type=\(keyType)"]
        let flags = (common + options).map { "--\($0)" }
        let trusted = try run.authorityPath().map { ["LEGO_CA_CERTIFICATES=\($0)"] } ?? []
        let result = try program.runClient(
            isFive ? command + flags : flags + command, variables: ["LEGO_LOG_FORMAT=json"] + run.variables + trusted,
            input: input)
        return result.exitCode == 0 ? nil : Self.lastError(in: result.output + result.errors)
    }
}

// MARK: - The log

extension Lego {
    /// Version 5 writes an entry as one line of JSON. In version 4 it begins with the date, and may have several lines.
    private static func lastError(in log: String) -> String {
        let lines = log.lines
        let isEntry = { (line: String) in line.prefix(4).allSatisfy(\.isNumber) && line.dropFirst(4).hasPrefix("/") }
        let start = lines.lastIndex { isEntry($0) && !$0.contains("[INFO]") } ?? max(0, lines.count - 1)
        let entry = lines.reversed().lazy.compactMap { try? JSON.read($0) }.first { $0["level"]?.string == "ERROR" }
        let text =
            entry?["error"]?.string ?? entry?["msg"]?.string
            ?? String(lines[start...].joined(separator: " ").drop { $0.isNumber || "/: ".contains($0) })
        return text.replacing("Could not obtain certificates:", with: "")
            .replacing("error: one or more domains had a problem:", with: "")
            .split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }
}
