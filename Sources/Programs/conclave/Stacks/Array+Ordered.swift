extension Array {
    /// The elements in their order, except that each comes after all whose keys it awaits. A cycle is cut at its first.
    func ordered(key: (Element) -> String, awaiting awaited: (Element) -> [String]) -> [Element] {
        var left = map { (element: $0, key: key($0), awaited: awaited($0)) }
        var open = Dictionary(left.map { ($0.key, 1) }, uniquingKeysWith: +)
        var order: [Element] = []
        while !left.isEmpty {
            let next = left.remove(at: left.firstIndex { $0.awaited.allSatisfy { open[$0] ?? 0 == 0 } } ?? 0)
            open[next.key]? -= 1
            order.append(next.element)
        }
        return order
    }
}
