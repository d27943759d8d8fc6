import Bytes
import Masking

extension FuzzTarget {
    /// A secret's value, of any shape. Wherever a log is cut into lines, the same values are found in it.
    static let loggedValue = FuzzTarget(
        name: "logged-value",
        variants: 15,
        seeds: {
            [
                "postgres://app:p%40ss%2Fword-of-mine@db/shop", #"{"a": {"password": "one\"two\u0026three\n"}}"#,
                "-----BEGIN PRIVATE KEY-----\n\(String(repeating: "Ab3/", count: 16))\n-----END PRIVATE KEY-----\n",
            ].map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            let value = unsafe Bytes(input)
            let values = SearchedValues([SearchedValues.Value(SecretBox(SecretBytes(copying: value)))])
            // A carriage return at a line's end is no part of the text.
            let log = Bytes(Array("said ".utf8) + value.prefix(2000).filter { $0 != 0x0a && $0 != 0x0d } + " so".utf8)
            func origins(inLinesOf length: Int) -> Set<SearchedValues.Origin?> {
                var finder = ValueFinder()
                var found: Set<SearchedValues.Origin?> = []
                for start in stride(from: 0, to: log.count, by: length) {
                    finder.appendLine(log.slice(start..<min(start + length, log.count)))
                    found.formUnion(finder.newMatches(of: values).map(\.origin))
                }
                return found
            }
            let (whole, cut) = (origins(inLinesOf: log.count), origins(inLinesOf: 7))
            try Broken.unless(whole == cut || whole.union(cut).contains(nil), "the cuts change what is found")
        })
}
