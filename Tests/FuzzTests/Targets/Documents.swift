import Bytes
import Text

extension FuzzTarget {
    /// A secret whose keys become variables. The general reader of JSON is the judge.
    static let flatDocument = FuzzTarget(
        name: "flat-document", variants: 7,
        seeds: {
            [
                #"{"A": "x\"\\\n\u00e9\ud83d\ude00é", "\u0042": -1.5e3, "C": true, "D": null, "E": "", "F": 0}"#,
                #" {"a": {"b": [1]}, "a": 2} "#, "{}",
            ].map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            let text = unsafe Array(input)
            let document = try? FlatDocument(reading: text)
            let object = (try? JSON.read(text, fractionsAsText: true))?.object
            let isFlat = object?.values.allSatisfy { $0.object == nil && $0.array == nil } == true
            let isAllowed = isFlat && (object?.count ?? 0) <= FlatDocument.maxKeys
            try Broken.unless((document != nil) == isAllowed, "the two readers accept different texts")
            guard let members = document?.members, let object else { return }
            let expected = zip(object.keys, object.values).filter { $1 != .null }
            try Broken.unless(members.map(\.name) == expected.map(\.0), "the keys differ")
            for (member, (_, value)) in zip(members, expected) {
                let bytes = unsafe member.value.borrow { unsafe Array($0) }
                let isSame = value.string.map { bytes.elementsEqual($0.utf8) } ?? ((try? JSON.read(bytes)) == value)
                try Broken.unless(isSame, "a value differs")
            }
        })
}
