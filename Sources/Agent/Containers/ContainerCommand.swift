import Text

/// The entry point and its arguments, as an image's configuration or the body of `containers/create` has them.
struct ContainerCommand: Equatable {
    private var entryPoint: [String]
    private var arguments: [String]

    init(_ configuration: JSON?) {
        entryPoint = configuration?["Entrypoint"]?.array?.compactMap(\.string) ?? []
        arguments = configuration?["Cmd"]?.array?.compactMap(\.string) ?? []
    }

    /// The words that an engine would execute: an entry point replaces the image's arguments too, and an empty one
    /// stands for none.
    func words(over image: ContainerCommand) -> [String] {
        let first = entryPoint.isEmpty ? image.entryPoint : entryPoint
        let rest = entryPoint.isEmpty && arguments.isEmpty ? image.arguments : arguments
        return (first == [""] ? [] : first) + rest
    }
}

extension ContainerNeeds {
    /// Makes the starter, if there is one, the entry point, with the container's own command as its arguments.
    mutating func insertStarter(before image: ContainerCommand) {
        guard !starter.isEmpty, case .object(var members) = body else { return }
        let words = ContainerCommand(body).words(over: image)
        // The engine refuses a container without a command, in its own words.
        guard !words.isEmpty else { return }
        members["Entrypoint"] = .array(starter.map { JSON($0) })
        members["Cmd"] = .array(words.map { JSON($0) })
        body = .object(members)
    }
}
