import Model

@testable import Compose

/// Stack files, read as the stack `shop` in `/srv`.
struct ReadStack {
    private(set) var definition = StackDefinition()
    /// The warnings if the stack was taken, otherwise the errors; each begins with its file and line.
    private(set) var said: [String] = []
    private(set) var isTaken = false
    /// What `stack config` prints.
    private(set) var whole = ""

    /// - Parameters:
    ///   - envFile: the text of every `env_file`, unless there are `others`.
    ///   - others: the other files, by their paths.
    init(
        _ texts: String..., variables: [String: String] = [:], envFile: String = "", others: [String: String] = [:],
        edit: (inout StackContext) -> Void = { _ in }
    ) {
        var context = StackContext(stack: "shop", variables: variables, folder: "/srv") { path in
            guard let text = others.isEmpty ? envFile : others[path] else {
                return .failure(ComposeError.Reason("\(path) is absent", isAbsent: true))
            }
            return .success(Array(text.utf8))
        }
        edit(&context)
        var reader = StackReader(context)
        let files = zip(["f", "g"], texts).map { StackReader.File(name: $0, text: Array($1.utf8)) }
        let problems: [Compose.Problem]
        do throws(StackProblems) {
            let merged = try reader.merged(files)
            definition = try reader.defineStack(merged, files)
            whole = reader.selfContained(merged).yaml
            isTaken = true
            problems = definition.warnings
        } catch {
            problems = error.problems
        }
        said = problems.map { "\($0.mark.file):\($0.mark.line): \($0.message)" }
    }

    /// A stack with the one service `web`, which has an image and `keys`.
    init(service keys: String, _ rest: String = "", variables: [String: String] = [:], envFile: String = "") {
        self.init("services: {web: {image: app, \(keys)}}\n\(rest)", variables: variables, envFile: envFile)
    }

    var service: ServiceSpec { definition.services.first ?? ServiceSpec() }
    var task: TaskSpec { service.task ?? TaskSpec() }
    var program: ProgramSpec { task.program ?? ProgramSpec() }

    /// Whether exactly one thing was said, and it has all of `parts`.
    func says(_ parts: String...) -> Bool { said.count == 1 && parts.allSatisfy { said[0].contains($0) } }
}
