import Text

/// Reads stack files into one tree: substitutes their variables, adds what they include and extend, and merges them.
///
/// The paths of an included or extended file are rewritten to start from the first stack file's folder, like all others.
struct FileLoader {
    typealias File = StackReader.File

    /// What the text of a file is read with.
    private struct Scope {
        /// As seen from the first stack file's folder.
        var folder = "."
        var variables: [String: String]
    }

    private struct Loaded {
        var name: String
        var root: YAMLNode
        var scope: Scope
    }

    private let context: StackContext
    private let report: Report
    private let interpolates: Bool
    private(set) var interpolation: Interpolation
    /// The variables of the files that are included or extended, by their names.
    private(set) var variablesByFile: [String: [String: String]] = [:]
    /// The files and services that are being read, outermost first.
    private var chain: [String] = []
    /// Of the file whose `extends` are being resolved: the other files, and the finished services.
    private var (bases, extended) = ([String: Loaded](), [String: YAMLNode]())
    private var (reads, nodes, bytes) = (0, 0, 0)

    /// Files that each include the next one twice would otherwise be read for ever.
    private static let most = (depth: 32, reads: 256, nodes: 2 * YAMLLimits.nodes)
    private static let includedKeys: Set = ["services", "networks", "volumes", "secrets", "configs", "models"]

    /// - Parameter interpolates: `false` also leaves `include` and `extends` as they are, since they may have variables.
    init(_ context: StackContext, _ report: Report, interpolates: Bool) {
        (self.context, self.report, self.interpolates) = (context, report, interpolates)
        interpolation = Interpolation(context.variables)
        interpolation.comparesDefaults = true
    }

    mutating func mergeFiles(_ files: [File]) throws(ComposeError) -> YAMLNode {
        try mergeFiles(files, Scope(variables: context.variables))
    }

    private mutating func mergeFiles(_ files: [File], _ scope: Scope) throws(ComposeError) -> YAMLNode {
        var merged: YAMLNode?
        for file in files {
            let loaded = try parse(file, scope)
            var layers = [loaded.root]
            if interpolates {
                let own = try resolveExtends(in: loaded).keepingKeys { $0 != "include" }
                // An earlier include wins over a later one, and the file itself over both.
                layers = try readIncludes(of: loaded).reversed() + [own]
            }
            for layer in layers {
                if let merged { Merging.warnOfSecondTargets(merged, layer, report) }
                merged = merged.map { Merging.merge($0, layer) } ?? Merging.cleared(layer)
            }
        }
        guard let merged else { preconditionFailure("a stack has no file") }
        return merged
    }

    private mutating func parse(_ file: File, _ scope: Scope) throws(ComposeError) -> Loaded {
        guard var root = try YAMLNode.read(file.text, file: file.name) else {
            throw ComposeError(Mark(file.name, line: 1, column: 1), "the file is empty")
        }
        guard case .mapping = root.content else { throw ComposeError(root.mark, "a stack file must be a mapping") }
        if !chain.isEmpty {
            try countCopy(of: root, at: root.mark)
            variablesByFile[file.name] = scope.variables
        }
        interpolation.variables = scope.variables
        // Compose would cut such a hash short, so a file that was written for Swarm keeps it.
        let hasDeploy = root["services"]?.pairs.contains { $0.value["deploy"] != nil } == true
        interpolation.keepsHashes = hasDeploy && root["version"]?.text?.hasPrefix("3") == true
        if interpolates { root = try interpolation.substituteVariables(to: root) }
        if scope.folder != "." {
            root = StackPaths { path, _ in StackPaths.joined(scope.folder, path) }.rewritten(root)
        }
        return Loaded(name: file.name, root: root, scope: scope)
    }

    // MARK: - include

    private mutating func readIncludes(of file: Loaded) throws(ComposeError) -> [YAMLNode] {
        guard var top = Section(file.root, path: "", report: report) else { return [] }
        var layers: [YAMLNode] = []
        for item in top.items("include") {
            report.isForCompose = true
            var (paths, folder, variableFiles) = (item.text.map { [$0] } ?? [], String?.none, [String]())
            if !item.isScalar, var inner = Section(item, path: "include", report: report) {
                (paths, folder) = (inner.oneOrMoreTexts("path"), inner.text("project_directory"))
                variableFiles = inner.oneOrMoreTexts("env_file")
                inner.reportUnknownKeys()
            }
            var files: [File] = []
            for path in paths { files.append(try read(path, from: file.scope, for: "include", at: item.mark)) }
            guard let first = files.first else { throw ComposeError(item.mark, "include needs a path") }
            var scope = file.scope
            scope.folder = folder.map { StackPaths.joined(file.scope.folder, $0) } ?? Self.folder(of: first.name)
            scope.variables = try readVariables(variableFiles, for: scope, from: file.scope, at: item.mark)
            try enter(files.map(\.name).joined(separator: " with "), for: "include", at: item.mark)
            layers.append(try mergeFiles(files, scope).keepingKeys(Self.includedKeys.contains))
            chain.removeLast()
        }
        return layers
    }

    /// The including file's variables win over those of the included file's `.env`, or of the files that replace that.
    private mutating func readVariables(_ paths: [String], for scope: Scope, from outer: Scope, at mark: Mark)
        throws(ComposeError) -> [String: String]
    {
        var files: [File] = []
        for path in paths { files.append(try read(path, from: outer, for: "include.env_file", at: mark)) }
        if paths.isEmpty, context.hasFile(StackPaths.joined(scope.folder, ".env")) {
            files = [try read(".env", from: scope, for: "include", at: mark)]
        }
        var variables = ProjectVariables(outer.variables, omitting: context.omitted)
        for file in files { try variables.addFile(file, report) }
        return variables.all
    }

    // MARK: - extends

    private mutating func resolveExtends(in file: Loaded) throws(ComposeError) -> YAMLNode {
        (bases, extended) = ([:], [:])
        return try file.root.mappingValues { (top) throws(ComposeError) in
            guard top.key == "services" else { return top.value }
            return try top.value.mappingValues { (service) throws(ComposeError) in
                try extend(service.value, named: service.key, in: file)
            }
        }
    }

    private mutating func extend(_ service: YAMLNode, named name: String, in file: Loaded) throws(ComposeError)
        -> YAMLNode
    {
        guard let given = service["extends"] else { return service }
        let (own, title) = (service.keepingKeys { $0 != "extends" }, "service \(name) of \(file.name)")
        guard !given.asksNothing else { return own }
        if let known = extended[title] { return known }
        report.isForCompose = true
        let key = "services.\(name.printable).extends"
        var (baseName, path) = (given.text, String?.none)
        if !given.isScalar, var inner = Section(given, path: key, report: report) {
            (baseName, path) = (inner.text("service"), inner.text("file"))
            inner.reportUnknownKeys()
        }
        try enter(title, for: key, at: given.mark)
        var other = file
        if let path { other = try readBase(path, of: file, for: key, at: given.mark) }
        guard let baseName else { throw ComposeError(given.mark, "\(key) needs a service") }
        guard let found = other.root["services"]?[baseName] else {
            throw ComposeError(given.mark, "\(key): \(other.name.printable) has no service '\(baseName.printable)'")
        }
        let base = Merging.cleared(try extend(found, named: baseName, in: other))
        chain.removeLast()
        try countCopy(of: base, at: given.mark)
        var whole = Merging.merge(base, own, path: ["services", name])
        whole.mark = service.mark
        extended[title] = whole
        return whole
    }

    private mutating func readBase(_ path: String, of file: Loaded, for key: String, at mark: Mark) throws(ComposeError)
        -> Loaded
    {
        let place = StackPaths.joined(file.scope.folder, path)
        if let known = bases[place] { return known }
        let text = try read(path, from: file.scope, for: key, at: mark)
        let loaded = try parse(text, Scope(folder: Self.folder(of: text.name), variables: file.scope.variables))
        bases[place] = loaded
        return loaded
    }

    // MARK: - Other files

    private static func folder(of path: String) -> String { StackPaths.joined(path, "..") }

    private mutating func read(_ path: String, from scope: Scope, for key: String, at mark: Mark) throws(ComposeError)
        -> File
    {
        guard !path.contains("://"), !path.hasPrefix("git@") else {
            throw ComposeError(mark, "\(key) can only name a local file; download it first")
        }
        reads += 1
        guard reads <= Self.most.reads else {
            throw ComposeError(mark, "\(key): more than \(Self.most.reads) files are included or extended")
        }
        let place = StackPaths.joined(scope.folder, path)
        switch context.text(context.absolute(place)) {
        case .success(let text): return File(name: String(place.trimmingPrefix("./")), text: text)
        case .failure(let reason): throw ComposeError(mark, "\(key): \(reason.text)")
        }
    }

    private mutating func enter(_ link: String, for key: String, at mark: Mark) throws(ComposeError) {
        if let start = chain.firstIndex(of: link) {
            let cycle = (chain[start...] + [link]).joined(separator: " → ")
            throw ComposeError(mark, "\(key) leads in a circle: \(cycle.printable)")
        }
        guard chain.count < Self.most.depth else {
            throw ComposeError(mark, "\(key): more than \(Self.most.depth) levels of include and extends")
        }
        chain.append(link)
    }

    private mutating func countCopy(of node: YAMLNode, at mark: Mark) throws(ComposeError) {
        let extent = YAMLExtent(of: node)
        (nodes, bytes) = (nodes + extent.nodes, bytes + extent.bytes)
        guard nodes > Self.most.nodes || bytes > YAMLLimits.text else { return }
        throw ComposeError(
            mark, "include and extends bring more than \(Self.most.nodes) values or \(YAMLLimits.text) bytes of text")
    }
}
