import Foundation
import TestSupport

/// The queries of the package's Grafana dashboard, as Grafana would send them for one job.
struct Dashboard {
    private struct File: Decodable {
        struct Panel: Decodable {
            struct Target: Decodable { let expr: String }
            let targets: [Target]?
        }
        struct Templating: Decodable {
            struct Variable: Decodable { let type, query: String }
            let list: [Variable]
        }
        let panels: [Panel]
        let templating: Templating
    }

    let queries: [String]

    init(job: String) throws {
        let path = Repository.root.appending(path: "Tools/Packaging/prometheus/grafana-dashboard.json")
        let file = try JSONDecoder().decode(File.self, from: Data(contentsOf: path))
        let panels = file.panels.flatMap { $0.targets ?? [] }.map(\.expr)
        // `label_values` is Grafana's own function.
        let variables = file.templating.list.filter { $0.type == "query" }.map { variable in
            variable.query.replacing(/label_values\((.*), (\w+)\)/) { "count by (\($0.2)) (\($0.1))" }
        }
        queries = (panels + variables).map { $0.replacing("$job", with: job).replacing("$__rate_interval", with: "1m") }
    }

    /// The metrics that the queries use. An `or` could hide a wrong name in a query that has a result.
    var metrics: [String] { Set(queries.flatMap { $0.matches(of: /conclave_\w+/).map { String($0.0) } }).sorted() }
}
