import Compose
import DockerAPI
import HTTPServing
import Meanings
import Model
import Planning
import Raft
import Text
import Wire

@testable import ClientAPI
@testable import SharedRules
@testable import Store

/// The limits that users meet, with the figures of the constants that enforce them.
enum LimitsPage {
    private typealias Rows = KeyValuePairs<String, String>

    static func generate() throws -> ReferencePage {
        var page = ReferencePage(
            "Limits",
            """
            These limits are built into Conclave. For the resources that a cluster of a given size needs, see
            [Performance](../Performance.md).
            """, source: "the constants that Tests/ReferenceTests/Pages/LimitsPage.swift refers to")
        func add(_ title: String, _ rows: Rows, _ note: String = "") {
            page.addHeading(title)
            page.addTable(["What", "Limit"], rows.map { [$0.key, $0.value] })
            if !note.isEmpty { page.addParagraph(note) }
        }
        add("Secrets and configs", secrets, "Names that differ only in case count as the same name.")
        add("Templates", templates)
        add(
            "Services and stacks", try services(),
            """
            Split a service that has more than about 10,000 running tasks. The leader processes all of a service's tasks in one
            step, so updating such a service, or one of its secrets, can cause a change of leader.
            """)
        add(
            "Tasks", tasks,
            """
            `service create`, `service update` and `stack deploy` refuse a spec that no node could start, with exit code 2 and
            before they touch any task. A stored service that exceeds a limit can still be scaled, rolled back and changed in
            other ways. Anything that differs between nodes, such as a missing file or account, becomes the task's error
            instead; with `--update-order start-first`, the old task then keeps running.

            A container can't have a sysctl that applies to the whole host, such as `vm.max_map_count`, or an `--add-host`
            without a valid address. Its resource limits are adjusted to what engines accept: at least 6 MiB and 0.01
            processors, and at most the host's processors.
            """)
        add(
            "Host programs", hostPrograms,
            """
            The limits of all tasks apply as well. A host program can't have an unlimited `nofile`. It can't have a mount at
            `/run`, or at or below any of \(LaunchLimits.reservedPaths.codeList). It can't mount the
            host's `/`, `/run` or `/proc`, or use a propagation other than `rprivate`.
            """)
        add("Nodes and networks", nodes)
        add("Users", users)
        add("Managers", managers)
        add("Docker's API", try gateway())
        return page
    }

    private static var secrets: Rows {
        [
            "A secret's value": "1 to \(number(StoreLimits.secretBytes - 1)) bytes",
            "A config's content": "1 to \(number(StoreLimits.configBytes - 1)) bytes",
            "A name": "\(StoreLimits.nameBytes) characters",
            "The labels of any one object": size(StoreLimits.labelBytes),
            "Versions kept":
                "\(StoreLimits.versionsKept), or up to \(StoreLimits.maxVersionsKept) with `--keep`, plus those in use",
            "Versions of a rotating secret that are pinned or not yet retired":
                "\(StoreLimits.rotatedVersions); rotations fail until some are released",
            "A version's note": size(StoreLimits.noteBytes),
            "A driver's options": size(StoreLimits.optionBytes),
            "A driver's handle for a credential": size(StoreLimits.handleBytes),
            "Seeds of a secret": number(StoreLimits.seeds),
            "Further secrets that one driver supplies with `--with`":
                "\(StoreLimits.members), and \(size(StoreLimits.setBytes)) for all values together",
            "All secrets and configs together, in all their versions": size(StoreLimits.stateBytes),
        ]
    }

    private static var templates: Rows {
        [
            "Secrets and configs that one template refers to": number(TemplateRules.maxNames),
            "All text inside `{{ }}` in one template": size(PayloadTemplate.Limits.actionBytes),
            "A file that is a template, once it is filled in": "\(number(PayloadTemplate.Limits.resultBytes)) bytes",
            "A variable that is a template, before it is filled in": size(StoreLimits.templateBytes),
            "The same variable, once it is filled in": "less than \(size(LaunchLimits.wordBytes + 1))",
            "Templates of a service": number(TemplateRules.maxPerService),
            "The work of filling in a task's templates":
                "\(size(PayloadTemplate.Limits.workBytes)), counting the bytes read and written, and about 64 for each step",
        ]
    }

    private static func services() throws -> Rows {
        let copies = try SourceFiles("Sources/Manager/Store", named: "Footprint").constant("tasksPerPosition")
        return [
            "A service's name": "\(StoreLimits.serviceNameBytes) characters",
            "A service's spec": size(StoreLimits.specBytes),
            "All specs together":
                "\(size(StoreLimits.footprintBytes)); a service's spec counts \(copies) times for each replica",
            "Replicas of a service": number(StoreLimits.replicas),
            "Tasks of a service that wait for a node":
                "\(number(PlanLimits.waitingTasks)); the rest are created as these are placed",
            "Secrets and configs of a service": "\(StoreLimits.references) together",
            "Mounts of a service": number(StoreLimits.attachments),
            "Networks of a service": number(StoreLimits.attachments),
            "Published ports of a service": number(StoreLimits.ports),
            "Placement constraints": number(StoreLimits.constraints),
            "Placement preferences": number(StoreLimits.preferences),
            "An image's name, with its tag and digest": size(StoreLimits.imageBytes),
            "`--reaction-timeout`": "\(StoreLimits.reactionMilliseconds / 60_000) minutes",
            "Services, secrets and configs of a stack": "\(number(StoreLimits.pieces)) together",
            "A stack file": "\(size(YAMLLimits.bytes)), with at most \(YAMLLimits.depth) levels of nesting",
            "Deploys that the managers are receiving at once":
                "\(StoreLimits.deployments), and \(StoreLimits.userDeployments) from one user",
        ]
    }

    private static var tasks: Rows {
        [
            "One variable, or one word of a command, health check, `--verify` or `--on-change`":
                "less than \(size(LaunchLimits.wordBytes + 1))",
            "Variables and arguments together":
                "a quarter of `--ulimit stack`, so usually \(size(LaunchLimits.usualStackBytes / 4))",
            "Variables from secrets and configs together": size(LaunchLimits.hiddenVariablesBytes),
            "Keys of a document that becomes variables": number(FlatDocument.maxKeys),
            "A path": "\(size(LaunchLimits.pathBytes)), and \(size(StoreLimits.componentBytes)) for each name in it",
            "A user or group ID": number(UInt32.max - 1),
            "`--limit-pids`": number(LaunchLimits.processes),
            "`--ulimit nofile`": number(LaunchLimits.openFiles),
            "A task's whole spec, counting the service's `--verify` and `--on-change` once for each secret and config":
                size(StoreLimits.specBytes + StoreLimits.filledTogetherBytes),
        ]
    }

    private static var hostPrograms: Rows {
        [
            "The environment, including `PATH`, `HOSTNAME` and `HOME`":
                "less than \(size(LaunchLimits.environmentBytes + 1)), in \(number(LaunchLimits.variables)) variables",
            "Words of the command": number(LaunchLimits.commandWords),
            "Groups": number(LaunchLimits.groups),
            "Ulimits": number(LaunchLimits.ulimits),
        ]
    }

    private static var nodes: Rows {
        let prefixes = Subnet.networkPrefixes
        return [
            "Managers": number(StoreLimits.managers),
            "Workers": number(StoreLimits.workers),
            "Valid join tokens with `--expires`, `--uses` or `--approve`": number(StoreLimits.limitedTokens),
            "Tasks on a node": number(PlanLimits.nodeTasks),
            "Secret and config files on a node":
                "\(number(PlanLimits.nodeFiles)), in at most an eighth of the node's memory; each task has its own copies",
            "Granted folders on a node":
                "\(GrantLimits.positionsPerNode), with \(number(GrantLimits.filesPerNode)) files",
            "Nodes that a grant lists by name": "\(GrantLimits.namedNodes); select more with a constraint",
            "Networks": number(StoreLimits.networks),
            "A network's subnet": "/\(prefixes.lowerBound) to /\(prefixes.upperBound); by default, 7,934 addresses",
            "Containers of one network on one node": "1,022, because of the size of a Linux bridge",
        ]
    }

    private static var users: Rows {
        [
            "Users, including removed users that the cluster remembers": number(StoreLimits.users),
            "Permits of a user": number(StoreLimits.permits),
            "Keys of a user": number(StoreLimits.userKeys),
            "Open invitations of a user": number(StoreLimits.invitations),
            "Connections of a user to one manager": "32, with 32 requests and streams together",
            "Allowances of a stack": number(StoreLimits.allowances),
            "Stacks with allowances": number(StoreLimits.allowedStacks),
            "Secrets, volumes and paths that stacks are remembered to have had": number(StoreLimits.pastUses),
        ]
    }

    private static var managers: Rows {
        [
            "The audit trail": "\(size(StoreLimits.auditBytes)), which is about 400,000 records",
            "Changes that a manager remembers for `conclave events`": number(StoreLimits.watchedChanges),
            "Accepted problems": number(StoreLimits.acceptances),
            "Problems with the same code in `conclave status`": "\(StoreLimits.problemsPerCode); the rest are counted",
            "Requests waiting at one manager": number(RequestTracker.maxInFlight),
            "A frame on the network": "\(size(Limits.frameBytes)), or \(size(Limits.workerFrameBytes)) from a worker",
            "A message": size(Limits.messageBytes),
            "An entry of the Raft log": size(Consensus.Settings().maxEntryBytes),
        ]
    }

    private static func gateway() throws -> Rows {
        let source = try SourceFiles("Sources/Programs/conclave-gateway")
        return [
            "A request's body": "\(size(APIRequest.bodyBytes)); a larger body gets the status 413",
            "A request's line and headers": "32 KiB; more gets the status 414 or 431",
            "An idle connection": "\(try source.constant("idleSeconds")) seconds; then it is closed",
            "Connections to a gateway, or to `conclave-web`":
                "800; beyond that, the connection that was idle longest is closed",
            "Streams of events, logs and exec": "\(HTTPServer.maxStreams); further requests get the status 503",
            "Events that a client leaves unread":
                "\(size(try source.constant("backlogBytes"))); then its stream is closed",
        ]
    }

    /// With commas between the thousands.
    private static func number(_ value: some BinaryInteger) -> String {
        value < 1000 ? "\(value)" : "\(number(value / 1000)),\("\(value % 1000 + 1000)".dropFirst())"
    }

    /// In the largest unit of which the size is a whole or half multiple.
    private static func size(_ bytes: some BinaryInteger) -> String {
        for (shift, unit) in [(30, "GiB"), (20, "MiB"), (10, "KiB")] {
            let (halves, rest) = Int(bytes).quotientAndRemainder(dividingBy: 1 << (shift - 1))
            if rest == 0, halves >= 2 { return "\(halves / 2)\(halves % 2 == 1 ? ".5" : "") \(unit)" }
        }
        return "\(number(bytes)) bytes"
    }
}
