import Model

/// Objects of one kind, which are found by ID, by name, or by the beginning of an ID.
struct Rows<Row> {
    private let kind: String
    private(set) var all: [Row] = []
    private var byID: [String: Int] = [:]
    private var byName: [String: [String]] = [:]

    init(_ kind: String) { self.kind = kind }

    mutating func replace(_ rows: [Row], naming: (Row) -> (id: String, name: String)?) {
        all = rows
        byID = [:]
        byName = [:]
        for (index, row) in rows.enumerated() {
            guard let (id, name) = naming(row) else { continue }
            byID[id] = index
            if !name.isEmpty { byName[name, default: []].append(id) }
        }
    }

    /// Without references: all.
    func named(_ references: [String]) throws(Failure) -> [Row] {
        references.isEmpty ? all : try references.map(row)
    }

    func row(_ reference: String) throws(Failure) -> Row {
        if let index = byID[reference] { return all[index] }
        let ids = byName[reference] ?? byID.keys.filter { reference.count >= leastIDPrefix && $0.hasPrefix(reference) }
        guard ids.count <= 1 else { throw Failure(ambiguous: kind, reference, ids: ids.sorted()) }
        guard let id = ids.first, let index = byID[id] else {
            throw Failure(.notFound, "\(kind) \(reference) not found").because(.noSuchObject)
        }
        return all[index]
    }
}
