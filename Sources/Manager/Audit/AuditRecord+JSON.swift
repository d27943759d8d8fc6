import Bytes
import Model
import Store
import Text

extension AuditRecord {
    /// The record as one line of JSON, with its own hash.
    package var exported: String {
        let object: JSON = [
            "Sequence": JSON(sequence), "Time": .string(Moments.timestamp(Int64(clamping: time.rawValue))),
            "Actor": .string(actor), "Action": .string(action), "Name": .string(name), "Detail": .string(detail),
            "Refusal": JSON(refusal), "ID": .string(id.shownID), "Index": JSON(index.rawValue),
            "Previous": .string(Hex.text(previous)), "Hash": .string(Hex.text(hash)),
        ]
        return object.text
    }

    /// The record that was exported as exactly this line; `nil`: there is none, as after any change of the line.
    package init?(exported line: String) {
        guard let object = try? JSON.read(line) else { return nil }
        func text(_ key: String) -> String { object[key]?.string ?? "" }
        func number(_ key: String) -> UInt64 { UInt64(clamping: object[key]?.integer ?? 0) }
        self.init()
        sequence = number("Sequence")
        index = Index(number("Index"))
        refusal = UInt32(clamping: number("Refusal"))
        time = Timestamp(rawValue: UInt64(clamping: (try? Moments.read(timestamp: text("Time"))) ?? 0))
        actor = text("Actor")
        action = text("Action")
        name = text("Name")
        detail = text("Detail")
        id = SecretID(text("ID"))?.bytes ?? Bytes()
        previous = Bytes(Hex.bytes(text("Previous")) ?? [])
        guard exported.utf8.elementsEqual(line.utf8) else { return nil }
    }
}
