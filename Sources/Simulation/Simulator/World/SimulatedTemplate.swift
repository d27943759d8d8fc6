import Model
import Platform

/// The part of a simulated file that names the password `db`. It is judged whenever a generation is written, and
/// programs see the file without it.
enum SimulatedTemplate {
    static let text = #"|{{secret "db"}}|{{.Task.ID}}"#

    static func removed(from content: [UInt8]) -> [UInt8] { Array(content.prefix { $0 != UInt8(ascii: "|") }) }

    /// Checks that each result has the password of its own generation and task, and is held as a secret (O13).
    ///
    /// - Parameter contents: those of `files`, by name.
    static func judged(_ contents: [String: [UInt8]], of files: [TaskFile], _ task: TaskID, in world: SimulatedWorld)
        -> [String: [UInt8]]
    {
        var seen = contents
        for (name, content) in contents where ["conf", "conf.previous", "url"].contains(name) {
            let own = removed(from: content)
            guard own != content else { continue }
            seen[name] = own.isEmpty ? nil : own
            let isPlain = files.contains { if case .config = $0.content { $0.path == name } else { false } }
            let due = isPlain ? text : "|\(String(decoding: contents["db"] ?? [], as: UTF8.self))|\(task)"
            if !isPlain { world.filledTemplates += 1 }
            if content != own + due.utf8 {
                world.wrong = world.wrong ?? "O13: a template of task \(task) is not filled in from its generation"
            }
        }
        return seen
    }
}
