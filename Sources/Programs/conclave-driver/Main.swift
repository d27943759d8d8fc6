import CommandLine
import DriverContract
import Glibc
import Text

@main
struct Main {
    enum Work {
        case showVersion, showSupportFile, verifyToken, sendNotification, checkImage
        case drive(any Driver.Type)
    }

    static let declaration = Command<Work>(
        "conclave-driver", "Fetches secrets from outside stores, rotates passwords, and issues certificates",
        discussion: """
            Fetches secrets from Vault, AWS and other stores, rotates the passwords of databases, and issues certificates. The leader runs it, without privileges, for \
            a secret that was created with "conclave secret create --driver". The help of each command lists the settings of \
            that driver.
            """,
        flags: [.boolean("version", nil, "Show the version")], action: .showVersion
    ).with(
        commands: [.completion(.showSupportFile)] + ShippedDriver.all.map(command) + [
            Command(
                TokenContract.name, "Verify the OIDC token of a CI job that logs in", arguments: [Argument("verify")],
                action: .verifyToken),
            Command(
                NotifyContract.name, "Send a notification or a heartbeat",
                arguments: [Argument("\(NotifyContract.message)|\(NotifyContract.heartbeat)")],
                action: .sendNotification),
            Command(
                ImageContract.name, "Check that a registry still gives out an image",
                arguments: [Argument(ImageContract.program)],
                action: .checkImage),
        ])

    private static func command(for driver: ShippedDriver) -> Command<Work> {
        let paragraphs = ["\(driver.summary)."] + driver.kind.values + driver.kind.settings.map(\.help)
        return Command(
            driver.name, driver.summary, discussion: paragraphs.joined(separator: "\n\n"),
            arguments: [Argument("obtain|prepare|retire|check|sessions")], action: .drive(driver.kind))
    }

    static func main() {
        do {
            let output = try answer(Array(Swift.CommandLine.arguments.dropFirst()))
            exit(writeText(output, to: STDOUT_FILENO) ? 0 : 1)
        } catch let error as UsageError {
            writeText(error.text(program: declaration.name), to: STDERR_FILENO)
            exit(2)
        } catch {
            writeText("\(error)\n", to: STDERR_FILENO)
            exit((error as? Failure)?.exit?.rawValue ?? 1)
        }
    }

    /// The standard output of a command line.
    private static func answer(_ words: [String]) throws -> String {
        guard words.first != Shell.request else {
            return declaration.complete(Array(words.dropFirst())) { _, _ in [] }.text
        }
        switch try declaration.parse(words) {
        case .help(let text): return text
        case .run(let parsed): return try run(parsed)
        }
    }

    private static func run(_ parsed: Parsed<Work>) throws -> String {
        switch parsed.command.action {
        case .showVersion, nil:
            guard parsed.has("version") else { throw parsed.failure("the name of a driver is needed") }
            return "\(declaration.name) \(programVersion)\n"
        case .showSupportFile: return try declaration.supportFile(askedBy: parsed)
        case .verifyToken:
            restrictProcess()
            return try TokenVerification().verifyInput()
        case .sendNotification:
            restrictProcess()
            let isHeartbeat = parsed.arguments[0] == NotifyContract.heartbeat
            let sender = try NotificationSender(isForHeartbeat: isHeartbeat)
            guard isHeartbeat else { return try sender.sendMessage() }
            try sender.sendHeartbeat()
            return ""
        case .checkImage:
            restrictProcess()
            try ImageLookup.checkImage()
            return ""
        case .drive(let kind):
            restrictProcess()
            let run = try DriverRun(driver: parsed.command.name, kind, isCheck: parsed.arguments[0] == "check")
            switch parsed.arguments[0] {
            case "obtain":
                let value = try kind.init(run).obtain()
                guard Files.writeBytes(value, to: STDOUT_FILENO) else {
                    throw Files.failure("the value can't be written")
                }
            case "prepare": try kind.init(run).prepare()
            case "retire": try kind.init(run).retire()
            case "check": try checkCredential(kind, run)
            case "sessions": try (kind as? any UserRotator.Type)?.init(run).reportSessions()
            default: throw parsed.failure("unknown step \(parsed.arguments[0].printable)")
            }
            return ""
        }
    }

    /// Only a check reports to the leader that the driver's own login was refused, since only checks are repeated
    /// automatically.
    private static func checkCredential(_ kind: any Driver.Type, _ run: DriverRun) throws(Failure) {
        do { try kind.init(run).check() } catch {
            var failure = error
            if failure.isOfOwnLogin { failure.exit = .seedRefused }
            throw failure
        }
    }

    /// Clients inherit the limits. They can't inherit the lock: the daemon's control group keeps them out of swap.
    private static func restrictProcess() {
        for (resource, bytes) in [(RLIMIT_CORE, 0), (RLIMIT_FSIZE, ClientProgram.outputLimitBytes)] {
            var limit = rlimit(rlim_cur: rlim_t(bytes), rlim_max: rlim_t(bytes))
            unsafe setrlimit(Int32(resource.rawValue), &limit)
        }
        // This fails under a low limit of locked memory, and then changes nothing.
        if mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) == 0 { unlockCode() }
    }

    /// The code of the program and its libraries would fill most of a limit of 64 MiB, and a large answer could then not be
    /// stored. A file that is mapped read-only holds no value.
    private static func unlockCode() {
        let maps = String(decoding: (try? Files.readBytes(at: "/proc/self/maps")) ?? [], as: UTF8.self)
        for fields in maps.lines.map({ $0.split(separator: " ") }) where fields.count > 5 {
            let bounds = fields[0].split(separator: "-").compactMap { UInt($0, radix: 16) }
            guard bounds.count == 2, !fields[1].contains("w"), fields[5].hasPrefix("/") else { continue }
            unsafe munlock(UnsafeRawPointer(bitPattern: bounds[0]), Int(bounds[1] - bounds[0]))
        }
    }
}
