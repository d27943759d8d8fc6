import Model
import Store
import Wire

/// One page of a list, cut by encoded size.
///
/// A page is identified by its start, and no state is kept between pages, so a new leader can continue a list.
struct Page {
    /// The most bytes in a page of several rows: a few milliseconds of work, and a small part of a link's queue.
    static let bytes = 1 << 17
    /// The most bytes in one row: a message, less the reply's overhead.
    static let rowBytes = Limits.messageBytes - 1024

    private static let bytesPerExamined = 32

    private let start: PageID
    private var room: Int
    /// Where the next page begins; none: this is the last.
    private(set) var next = PageID.none

    /// - Parameter start: `.none` for the whole list.
    init(_ start: PageID) {
        self.start = start
        room = start == .none ? .max : Self.bytes
    }

    /// The page's rows: the named objects in the order given or, if none is named, all accepted objects by ID.
    ///
    /// - Throws: any error of `find`.
    mutating func rows<Kind, Object, Row: Message>(
        of map: OrderedMap<ID<Kind>, Object>, named references: [String], find: (String) throws(Failure) -> Object,
        accept: (Object) -> Bool, row: (Object) -> Row
    ) throws(Failure) -> [Row] {
        guard !references.isEmpty else { return rows(of: map, accept: accept, row: row) }
        var rows: [Row] = []
        for (number, reference) in zip(UInt64(1)..., references) where number >= start.low {
            guard addRow(row(try find(reference)), at: PageID(high: 0, low: number), to: &rows) else { break }
        }
        return rows
    }

    /// The page's rows out of all accepted objects, by ID.
    mutating func rows<Kind, Object, Row: Message>(
        of map: OrderedMap<ID<Kind>, Object>, accept: (Object) -> Bool, row: (Object) -> Row
    ) -> [Row] {
        var rows: [Row] = []
        map.scan(from: ID(high: start.high, low: start.low)) { id, object in
            !accept(object) || addRow(row(object), at: PageID(high: id.high, low: id.low), to: &rows)
        }
        return rows
    }

    /// The same for rows that take more work than their size shows: each examined object counts as some bytes.
    mutating func costlyRows<Kind, Object, Row: Message>(
        of map: OrderedMap<ID<Kind>, Object>, accept: (Object) -> Bool, row: (Object) -> (row: Row, examined: Int)
    ) -> [Row] {
        var rows: [Row] = []
        map.scan(from: ID(high: start.high, low: start.low)) { id, object in
            guard accept(object) else { return true }
            let made = row(object)
            room -= made.examined * Self.bytesPerExamined
            return addRow(made.row, at: PageID(high: id.high, low: id.low), to: &rows)
        }
        return rows
    }

    /// The same for tasks, of which only the selection's candidates are examined.
    mutating func rows<Row: Message>(of selection: TaskSelection, in store: ReplicatedStore, row: (StoredTask) -> Row)
        -> [Row]
    {
        guard let ids = selection.candidates(in: store, from: TaskID(high: start.high, low: start.low)) else {
            return rows(of: store.tasks, accept: selection.includes, row: row)
        }
        var rows: [Row] = []
        for id in ids {
            guard let task = store.task(id), selection.includes(task) else { continue }
            guard addRow(row(task), at: PageID(high: id.high, low: id.low), to: &rows) else { break }
        }
        return rows
    }

    /// `false`: the row begins the next page.
    private mutating func addRow<Row: Message>(_ row: Row, at page: PageID, to rows: inout [Row]) -> Bool {
        room -= row.fieldBytes
        guard room >= 0 || rows.isEmpty else {
            next = page
            return false
        }
        rows.append(row)
        return true
    }
}
