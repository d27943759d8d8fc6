import CommandLine
import DockerJSON
import Model
import Text
import Wire

/// A list of objects as `ls` and `ps` show it: a table, JSON lines, a template for each, or IDs alone.
struct Listing {
    /// A column: the name of the field, and its heading.
    struct Column {
        let field: String
        let heading: String
        /// What becomes of the column on a narrow terminal.
        let fit: Table.Fit

        init(_ field: String, _ heading: String, _ fit: Table.Fit = .ordinary) {
            self.field = field
            self.heading = heading
            self.fit = fit
        }

        static func name(_ field: String = "Name", _ heading: String = "NAME") -> Column {
            Column(field, heading, .name)
        }

        static let id = Column("ID", "ID")
    }

    /// The table's columns.
    let columns: [Column]
    /// Each row's fields that a template may name, including those of the columns.
    var rows: [JSONObject] = []
    /// The ID of each row, for `--quiet`.
    var ids: [String] = []
    /// Cells that differ from the fields of a row, by the field's name.
    var cells: [[String: String]] = []

    init(_ columns: [Column]) { self.columns = columns }

    /// - Parameter meta: of the row's object; its times become the fields `CreatedTime` and `UpdatedTime`.
    mutating func append(id: String, _ row: JSONObject, meta: Meta? = nil, cells special: [String: String] = [:]) {
        var row = row
        if let meta {
            row["CreatedTime"] = meta.created.dockerJSON
            row["UpdatedTime"] = meta.updated.dockerJSON
        }
        ids.append(id)
        rows.append(row)
        cells.append(special)
    }

    /// Shows the list as the options say.
    func showListing(_ session: Session) throws(Failure) {
        let format = session.parsed.text("format") ?? "table"
        if session.parsed.has("quiet"), session.parsed.text("format") == nil {
            for id in ids { session.print(id) }
        } else if format == "table" {
            var table = Table(columns.map(\.heading))
            for (row, special) in zip(rows, cells) {
                table.append(columns.map { special[$0.field] ?? Self.cell(row[$0.field]) })
            }
            session.printTable(table, columns.map(\.fit))
        } else if format == "json" {
            for row in rows { session.print(JSON.object(row).text) }
        } else {
            try showTemplate(format, session)
        }
    }

    private func showTemplate(_ format: String, _ session: Session) throws(Failure) {
        let isTable = format.hasPrefix("table ")
        let text = (isTable ? String(format.dropFirst(6)) : format).unescaped
        do throws(TextError) {
            let template = try Template(text)
            var lines: [String] = []
            for row in rows { lines.append(try template.fill(.object(row))) }
            guard isTable else {
                for line in lines { session.print(line) }
                return
            }
            lines.insert(try template.headingLine(heading), at: 0)
            let cells = lines.map { $0.split(separator: "\t", omittingEmptySubsequences: false).map(String.init) }
            session.printText(Table.layOut(cells))
        } catch {
            throw Failure(.invalid, "\(error)")
        }
    }

    private func heading(of field: String) -> String {
        if let column = columns.first(where: { $0.field == field }) { return column.heading }
        // `CreatedAt` is headed `CREATED AT`.
        var heading = ""
        for character in field {
            if character.isUppercase, heading.last?.isLowercase == true { heading += " " }
            heading.append(character)
        }
        return heading.uppercased()
    }

    private static func cell(_ value: JSON?) -> String {
        switch value {
        case .string(let text): text
        case nil, .null: ""
        case let other?: other.text
        }
    }
}

extension String {
    /// The text with `\t` and `\n` replaced by tab and newline, since a shell passes them on as two characters.
    var unescaped: String {
        var output = ""
        var rest = self[...]
        while let character = rest.popFirst() {
            switch (character, rest.first) {
            case ("\\", "t"):
                output += "\t"
                rest.removeFirst()
            case ("\\", "n"):
                output += "\n"
                rest.removeFirst()
            default: output.append(character)
            }
        }
        return output
    }
}

extension Session {
    /// Prints a table, which on a terminal is fitted to the width unless `--no-trunc` is given.
    func printTable(_ table: Table, _ fits: [Table.Fit]) {
        printText(Showing.table(table, fits, width: parsed.has("no-trunc") ? nil : Output.columns))
    }

    /// The filters of `--filter key=value`: any value of one key may match, but all labels must match.
    func filters() throws(Failure) -> [Filter] {
        var filters: [Filter] = []
        for text in parsed.list("filter") {
            let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2, !parts[0].isEmpty else {
                throw Failure(
                    .invalid,
                    "invalid argument \"\(text.printable)\" for \"-f, --filter\" flag: invalid filter "
                        + "'\(text.printable)'", try: "write it as name=value")
            }
            let isLabel = ["label", "node.label"].contains(parts[0])
            if !isLabel, let index = filters.firstIndex(where: { $0.key == parts[0] }) {
                filters[index].values.append(parts[1])
            } else {
                let filter = Filter {
                    $0.key = parts[0]
                    $0.values = [parts[1]]
                }
                filters.append(filter)
            }
        }
        return filters
    }

    /// A request for all objects that match `--filter`.
    func filteredListRequest() throws(Failure) -> ListObjects {
        var list = ListObjects()
        list.filters = try filters()
        return list
    }

    /// A request for one object.
    func objectRequest(_ reference: String) -> ListObjects {
        ListObjects { $0.references = [reference] }
    }

    /// `15 seconds ago`.
    func ago(_ moment: Timestamp) -> String {
        moment == .zero ? "" : Moments.ago(Int64(clamping: moment.rawValue), now: now)
    }

    /// Labels from `key` and `key=value` words.
    func labels(_ words: [String]) -> StringMap {
        var labels = StringMap()
        let pairs = words.map {
            $0.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        }
        // In this order each pair is appended. The sort is stable, so the last value of a key wins.
        for parts in pairs.sorted(by: { $0[0].utf8.lexicographicallyPrecedes($1[0].utf8) }) {
            labels[parts[0]] = parts.count == 2 ? parts[1] : ""
        }
        return labels
    }
}
