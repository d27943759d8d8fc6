import Bytes
import Wire

/// libprotobuf, if `Tools/fuzz` has linked it in; see `Oracle.cpp`.
@safe
struct Oracle {
    typealias Describe = @convention(c) (UnsafePointer<CChar>, Bool, CInt, Int) -> Void
    typealias Compare =
        @convention(c) (
            UnsafePointer<CChar>, UnsafeRawPointer?, Int, Bool, UnsafeRawPointer?, Int
        ) -> UnsafePointer<CChar>?

    /// The functions that `Oracle.cpp` registered at startup; `nil`: it is not linked into this program.
    nonisolated(unsafe) static var entries: (describe: Describe, compare: Compare)?
    static let shared = unsafe entries.map { unsafe Oracle($0.describe, $0.compare) }

    private let compare: Compare

    private init(_ describe: Describe, _ compare: @escaping Compare) {
        unsafe self.compare = compare
        for kind in MessageKind.all {
            unsafe describe(kind.name, kind.traits.keepsUnknown, 0, 0)
            for field in kind.traits.fixed {
                unsafe describe(kind.name, kind.traits.keepsUnknown, CInt(field.number), field.byteCount)
            }
        }
    }

    /// The difference between libprotobuf's result for `input` and Conclave's (`encoded`); `nil`: they agree.
    func difference(_ kind: MessageKind, _ input: UnsafeRawBufferPointer, _ encoded: Bytes?) -> String? {
        let answer = unsafe (encoded ?? Bytes()).withUnsafeBytes { ours in
            unsafe compare(kind.name, input.baseAddress, input.count, encoded != nil, ours.baseAddress, ours.count)
        }
        return unsafe answer.map { unsafe "\(kind.name): \(String(cString: $0))" }
    }
}

extension FuzzTarget {
    /// A message of any kind, decoded by Conclave and by libprotobuf: the first two bytes select the kind.
    ///
    /// Both give the same verdict, value and canonical bytes; `Oracle.cpp` lists the exceptions. An input that a
    /// message's own `check` or a limit refuses is skipped, since libprotobuf knows neither.
    static let differential = FuzzTarget(
        name: "differential",
        variants: 3,
        seeds: {
            MessageKind.all.indices.flatMap { kind in
                (UInt64(0)..<3).compactMap { seed in
                    var generator = Generator(seed: seed)
                    return try? Bytes(MessageKind.selector(of: kind) + MessageKind.all[kind].draw(&generator).array)
                }
            }
        },
        run: { (input) throws(Broken) in
            guard let kind = unsafe MessageKind.selected(by: input), let oracle = Oracle.shared else { return }
            let message = unsafe UnsafeRawBufferPointer(rebasing: input.dropFirst(2))
            var encoded: Bytes?
            do throws(WireError) {
                encoded = try unsafe kind.canonical(message)
            } catch {
                switch error.reason {
                case .invalid, .tooLarge: return
                case .truncated, .malformed, .text: break
                }
            }
            if let difference = unsafe oracle.difference(kind, message, encoded) { throw Broken(difference) }
        })
}
