import StoreAPIs
import Text

/// The settings of `aws` and `http` that say which parts of a store's document the secret and its set get.
struct ValueChoice {
    static func settings(defaultPath: String) -> [Setting] {
        [
            Setting("field", "the field of the JSON that is the secret's value", defaultValue: "").explained(
                "A star takes all fields, as one flat JSON object."),
            Setting("json-path", "the place of a field in the JSON", defaultValue: defaultPath).explained(
                """
                Names are joined by dots, [0] takes an array's first element, and [KEY=TEXT] takes the one element \
                that has this member. A backslash makes the next character plain. In place of a name or a text, a star \
                stands for the field. A dot alone takes the whole value, which need not be JSON, or its top-level fields.
                """),
            Setting(
                "sole", "whether the earlier value stops working as soon as the store has a new one",
                .choice(["true", "false"]), defaultValue: ""
            ).explained(
                "The value is then fetched every 15 seconds. A new one goes to all tasks at once, and is never rolled back."
            ),
            .registryUser,
        ]
    }

    private let run: DriverRun
    private let path: JSONPath
    /// Whether the secret's own value is the document as it is.
    private let takesWhole: Bool

    /// Refuses settings that could give no value, before any request.
    init(_ run: DriverRun) throws(Failure) {
        let given = try run.jsonPath("json-path")
        let path = given.isWhole ? JSONPath.topLevel : given
        let hasField = !run["field"].isEmpty
        guard hasField || !given.takesField else {
            throw Failure(
                "the field is not named",
                try: "add --driver-opt field=NAME; field=* for all fields; or json-path=. for the whole answer")
        }
        guard path.takesField || !hasField && run.fields.isEmpty else {
            throw Failure("json-path has no * for the name of a field", try: "a path such as data.*")
        }
        self.run = run
        self.path = path
        self.takesWhole = given.isWhole && !hasField
    }

    /// - Parameter isSole: whether the store is known to end the earlier value, unless the setting says otherwise.
    func deliver(_ document: [UInt8], isSole: Bool = false) throws(Failure) -> [UInt8] {
        guard !document.isEmpty else { throw Failure("the value in the store is empty") }
        var content = JSON.null
        if !takesWhole || !run.fields.isEmpty {
            guard let json = run.readDocument(document) else {
                throw Failure("the value in the store is not JSON, so it has no fields")
            }
            content = json
        }
        var value = document
        if !takesWhole { value = try run.chosenValue(in: content, at: path) }
        if run["sole"].isEmpty ? isSole : run.isOn("sole") { try run.report(.kind, "sole") }
        try run.planNextPoll(isUrgent: isSole || run.isOn("sole"))
        return try run.deliver(value, withFieldsOf: content, at: path)
    }
}

extension DriverRun {
    func jsonPath(_ name: String) throws(Failure) -> JSONPath {
        guard let path = JSONPath(self[name]) else {
            throw Failure(
                "\(name) is not a path into JSON", try: "a path such as secret.value or fields[label=*].value")
        }
        return path
    }
}
