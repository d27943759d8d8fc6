import Model
import Store
import Wire

/// One page of a list, cut by encoded size.
///
/// A page is known by where it begins and nothing is kept between two of them, so a new leader can go on with a list.
struct Page {
    /// The rows of a page, unless it has only one: some milliseconds of work, and a small part of a link's queue.
    static let bytes = 1 << 17
    /// One row: a message, less what a reply has around it.
    static let rowBytes = Limits.messageBytes - 1024

    private let start: PageID
    private var room: Int
    /// Where the next page begins; none: this is the last.
    private(set) var next = PageID.none

    /// - Parameter start: none: the whole list, for a manager of an older version, which would take a page for it.
    init(_ start: PageID) {
        self.start = start
        room = start == .none ? .max : Self.bytes
    }

    /// The page's rows: of the objects that are named, in that order; where none is, of all that are accepted, by ID.
    ///
    /// - Throws: what `find` throws.
    mutating func rows<Kind, Object, Row: Message>(
        of shelf: Shelf<ID<Kind>, Object>, named references: [String], find: (String) throws(Failure) -> Object,
        accept: (Object) -> Bool, row: (Object) -> Row
    ) throws(Failure) -> [Row] {
        guard !references.isEmpty else { return rows(of: shelf, accept: accept, row: row) }
        var rows: [Row] = []
        for (number, reference) in zip(UInt64(1)..., references) where number >= start.low {
            guard add(row(try find(reference)), at: PageID(high: 0, low: number), to: &rows) else { break }
        }
        return rows
    }

    /// The page's rows of all objects that are accepted, by ID.
    mutating func rows<Kind, Object, Row: Message>(
        of shelf: Shelf<ID<Kind>, Object>, accept: (Object) -> Bool, row: (Object) -> Row
    ) -> [Row] {
        var rows: [Row] = []
        shelf.scan(from: ID(high: start.high, low: start.low)) { id, object in
            !accept(object) || add(row(object), at: PageID(high: id.high, low: id.low), to: &rows)
        }
        return rows
    }

    /// `false`: the row begins the next page.
    private mutating func add<Row: Message>(_ row: Row, at place: PageID, to rows: inout [Row]) -> Bool {
        room -= row.fieldBytes
        guard room >= 0 || rows.isEmpty else {
            next = place
            return false
        }
        rows.append(row)
        return true
    }
}
