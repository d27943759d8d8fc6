/// A named metric, with a value for each set of labels.
package struct Metric: Sendable {
    package struct Sample: Sendable {
        package var labels: KeyValuePairs<String, String>
        package var value: Double

        package init(_ labels: KeyValuePairs<String, String>, _ value: some BinaryInteger) {
            self.labels = labels
            self.value = Double(value)
        }
        package init(_ labels: KeyValuePairs<String, String>, _ value: Double) {
            self.labels = labels
            self.value = value
        }
        package init(_ labels: KeyValuePairs<String, String>, _ isTrue: Bool) { self.init(labels, isTrue ? 1 : 0) }
    }

    /// Without the prefix `conclave_`. A metric whose name ends in `_total` is a counter; any other is a gauge.
    package let name: String
    package let help: String
    package let samples: [Sample]

    package init(_ name: String, _ help: String, _ samples: [Sample]) {
        self.name = name
        self.help = help
        self.samples = samples
    }
    package init(_ name: String, _ help: String, _ value: some BinaryInteger) {
        self.init(name, help, [Sample([:], value)])
    }
    package init(_ name: String, _ help: String, _ isTrue: Bool) { self.init(name, help, [Sample([:], isTrue)]) }

    package var fullName: String { "conclave_\(name)" }
    package var type: String { name.hasSuffix("_total") ? "counter" : "gauge" }

    /// The metric in Prometheus's text format 0.0.4; empty without samples.
    package var text: String {
        guard !samples.isEmpty else { return "" }
        var text = "# HELP \(fullName) \(help)\n# TYPE \(fullName) \(type)\n"
        for sample in samples {
            let labels = sample.labels.map { "\($0.key)=\"\(Self.escaped($0.value))\"" }.joined(separator: ",")
            let value = Int64(exactly: sample.value).map(String.init) ?? String(sample.value)
            text += fullName + (labels.isEmpty ? "" : "{\(labels)}") + " \(value)\n"
        }
        return text
    }

    private static func escaped(_ value: String) -> String {
        value.unicodeScalars.map { $0 == "\n" ? "\\n" : $0 == "\\" || $0 == "\"" ? "\\\($0)" : String($0) }.joined()
    }
}
