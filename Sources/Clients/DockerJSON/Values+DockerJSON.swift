import Model
import Text
import Wire

extension Timestamp {
    /// The time in the form of RFC 3339; empty for zero, which means "never".
    package var dockerJSON: JSON { .string(self == .zero ? "" : Moments.timestamp(Int64(clamping: rawValue))) }
}

extension [String] {
    package var dockerJSON: JSON { .array(map(JSON.string)) }
}

extension StringMap {
    /// Labels or options as an object, sorted by key.
    package var dockerJSON: JSON {
        var object = JSONObject()
        for pair in pairs { object.append(pair.key, .string(pair.value)) }
        return .object(object)
    }
}

extension JSON {
    /// A duration, which Docker's JSON gives in nanoseconds.
    init(milliseconds: UInt64) {
        self.init(milliseconds.multipliedReportingOverflow(by: 1_000_000).partialValue)
    }
}

extension UInt64 {
    /// These milliseconds as a duration of Go.
    package var inNanoseconds: UInt64 { Swift.min(self, UInt64(Int64.max) / 1_000_000) * 1_000_000 }
}

extension JSONObject {
    /// The members that every object begins with: its ID, revision, and times of creation and update.
    init(id: String, meta: Meta?) {
        self = [
            "ID": .string(id), "Version": ["Index": JSON(meta?.specRevision.rawValue ?? 0)],
            "CreatedAt": (meta?.created ?? .zero).dockerJSON, "UpdatedAt": (meta?.updated ?? .zero).dockerJSON,
        ]
    }
}
