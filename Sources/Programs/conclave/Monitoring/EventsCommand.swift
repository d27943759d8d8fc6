import Client
import CommandLine
import DockerJSON
import Model
import Text

/// `conclave events`.
enum EventsCommand {
    static let command: Verb = Verb(
        "events", "Show changes in the cluster as they happen",
        discussion: """
            Show changes in the cluster as they happen.

            Each manager remembers the last 16,384 changes since it started. If you read events too slowly, the \
            command reports that some were missed. If the daemon restarts, the command waits for it for up to \
            --timeout, and then continues.
            """,
        examples: [
            Example("conclave events --filter type=secret", "Watch secrets being created, changed and removed"),
            Example("conclave events --since 10m --until 0s --format json", "Print the last ten minutes as JSON"),
        ],
        flags: [
            .text("since", nil, "string", "Show events since this time (2026-11-23T18:53:07Z) or this long ago (42m)"),
            .text("until", nil, "string", "Stop at this time (2026-11-23T18:53:07Z) or this long ago (42m)"),
            Flags.filter([
                "type": [.words(EventFilter.kinds)], "event": [], "id": [], "name": [], "config": [.configs],
                "network": [.networks], "node": [.nodes], "secret": [.secrets], "service": [.services],
                "task": [.tasks], "grant": [.grants],
            ]),
            .text(
                "format", nil, "string",
                "Output format: \"json\", or a Go template for each event, such as '{{.Type}} {{.Name}}'"
            )
            .offering([.words(["json"])]),
        ]
    ) { session throws(Failure) in
        var watch = WatchEvents()
        watch.since = try session.moment("since") ?? .zero
        watch.until = try session.moment("until") ?? .zero
        let filter = try EventFilter(session.parsed.list("filter"))
        let format = try EventFormat(session.parsed.text("format") ?? "")
        try session.client().followEvents(watch) { list throws(Failure) in
            if list.missed {
                session.printNote("some earlier events are missing: the manager no longer remembers them")
            }
            for event in list.events where filter.accepts(event) { session.print(try format.line(event)) }
        } interrupted: {
            session.printNote("\($0.message.printable); reconnecting")
        }
        return 0
    }
}

/// Selects the events to show: values of one key are alternatives, and all keys must match.
private struct EventFilter {
    private var wanted: [String: [String]] = [:]
    static let kinds = ["cluster", "config", "folder", "grant", "network", "node", "secret", "service", "task"]

    init(_ filters: [String]) throws(Failure) {
        for filter in filters {
            guard let equals = filter.firstIndex(of: "=") else {
                throw Failure(.invalid, "invalid filter '\(filter.printable)'", try: "KEY=VALUE, such as type=secret")
            }
            let key = String(filter[..<equals])
            guard ["type", "event", "id", "name"].contains(key) || Self.kinds.contains(key) else {
                throw Failure(
                    .invalid, "invalid filter '\(key.printable)'", try: "type, event, id, name, or a type's name")
            }
            wanted[key, default: []].append(String(filter[filter.index(after: equals)...]))
        }
    }

    func accepts(_ event: ClusterEvent) -> Bool {
        wanted.allSatisfy { key, values in
            values.contains { value in
                switch key {
                case "type": return event.type == value
                case "event": return event.event == value || !event.state.isEmpty && event.state == value
                case "id": return event.shownID.hasPrefix(value)
                case "name": return event.name == value
                default: return event.type == key && (event.name == value || event.shownID.hasPrefix(value))
                }
            }
        }
    }
}

/// The format of an event: a line like Docker's, JSON, or a template.
private struct EventFormat {
    private enum Kind {
        case line, json
        case template(Template)
    }
    private let kind: Kind

    init(_ format: String) throws(Failure) {
        switch format {
        case "": kind = .line
        case "json": kind = .json
        default:
            do throws(TextError) {
                kind = .template(try Template(format.unescaped))
            } catch {
                throw Failure(.invalid, "\(error)")
            }
        }
    }

    func line(_ event: ClusterEvent) throws(Failure) -> String {
        switch kind {
        case .line: return Self.line(event)
        case .json: return event.dockerJSON.text
        case .template(let template):
            do throws(TextError) {
                return try template.fill(event.dockerJSON)
            } catch {
                throw Failure(.invalid, "\(error)")
            }
        }
    }

    /// `2026-11-23T19:01:42.361498418Z secret create 4p95… (name=db, actor=root@m1, index=12)`.
    private static func line(_ event: ClusterEvent) -> String {
        var attributes = event.name.isEmpty ? [] : ["name=\(event.name)"]
        if !event.state.isEmpty { attributes.append("state=\(event.state)") }
        if !event.claims.isEmpty { attributes.append("claims=\(JSON.string(event.claims).text)") }
        attributes.append("actor=\(event.shownActor)")
        attributes.append("index=\(event.index)")
        let words = [
            event.shownTime, event.type, event.event, event.shownID, "(\(attributes.joined(separator: ", ")))",
        ]
        return words.filter { !$0.isEmpty }.joined(separator: " ").printable
    }
}
