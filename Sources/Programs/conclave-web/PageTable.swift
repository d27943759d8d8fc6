import Glibc
import Text

/// A table of the page with all its rows; a reader gets only those that a query selects.
struct PageTable {
    /// Where the first page has a table. A table without an area has only its own tab.
    enum Area: String {
        case lead, side, below
    }

    let title: String
    private var area: Area?
    private let headings: [String]
    /// Shown in place of a table without rows.
    private let empty: String
    /// Whether the rows always keep their order.
    private let isByTime: Bool
    /// Each row with the text that a filter searches.
    private let rows: [(cells: [Cell], text: String)]

    init(_ title: String, _ headings: [String], empty: String, isByTime: Bool = false, _ rows: [[Cell]]) {
        self.isByTime = isByTime
        self.title = title
        self.headings = headings
        self.empty = empty
        self.rows = rows.map { row in (row, row.map(\.text).joined(separator: " ").lowercased()) }
    }

    func shown(in area: Area) -> PageTable {
        var table = self
        table.area = area
        return table
    }

    /// If the rows don't fit on one page, those that need attention come first.
    func json(for query: PageQuery) -> JSON {
        // `String.contains` compares by characters, which is too slow for thousands of rows at each key press.
        var found = rows.filter { row in query.words.allSatisfy { unsafe strstr(row.text, $0) != nil } }.map(\.cells)
        if found.count > query.rows, !isByTime {
            let groups = Dictionary(grouping: found) { row in row.reduce(0) { max($0, $1.tone.urgency) } }
            found = groups.sorted { $0.key > $1.key }.flatMap(\.value)
        }
        // A table may have shrunk under its reader.
        let skipped = query.skip < found.count ? query.skip : max(0, found.count - query.rows)
        let shown = found.dropFirst(skipped).prefix(query.rows)
        return [
            "title": .string(title), "headings": .array(headings.map(JSON.string)), "empty": .string(empty),
            "rows": .array(shown.map { .array($0.map(\.json)) }), "skipped": JSON(skipped),
            "more": JSON(found.count - skipped - shown.count), "area": area.map { .string($0.rawValue) } ?? .null,
        ]
    }
}

/// How a word is coloured.
enum Tone: String {
    case plain, good, busy, warning, bad

    fileprivate var urgency: Int {
        switch self {
        case .plain, .good: 0
        case .busy: 1
        case .warning: 2
        case .bad: 3
        }
    }
}

struct Cell: ExpressibleByStringInterpolation {
    var text: String
    var tone = Tone.plain
    /// Shown as a bar.
    var progress: (done: UInt64, all: UInt64)?
    var link: Subject?

    init(_ text: String, _ tone: Tone = .plain, progress: (UInt64, UInt64)? = nil, link: Subject? = nil) {
        self.text = text
        self.tone = tone
        self.progress = progress
        self.link = link
    }
    init(_ subject: Subject) { self.init(subject.name, link: subject) }
    init(stringLiteral text: String) { self.init(text) }

    var json: JSON {
        [
            "text": .string(text), "tone": .string(tone.rawValue),
            "progress": progress.map { [JSON($0.done), JSON($0.all)] } ?? nil, "link": link?.json ?? .null,
        ]
    }
}
