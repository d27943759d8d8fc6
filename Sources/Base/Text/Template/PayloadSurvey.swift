/// Walks all branches of a payload's template: collects what it names, and refuses what no task could fill in.
struct PayloadSurvey {
    private(set) var names: [PayloadTemplate.Kind: Set<String>] = [:]
    /// The line of the action that was visited last.
    private(set) var line: Int?

    /// The fields of the context by the path to them. Labels have any names.
    private static let fields: [[String]: [String]] = [
        []: ["Service", "Node", "Task"], ["Service"]: ["ID", "Name", "Labels"], ["Task"]: ["ID", "Name", "Slot"],
        ["Node"]: ["ID", "Hostname", "Platform"], ["Node", "Platform"]: ["Architecture", "OS"],
    ]

    /// - Parameter isAtRoot: whether `.` is the whole context.
    mutating func visitNodes(_ nodes: [Template.Node], isAtRoot: Bool) throws(TextError) {
        for node in nodes {
            switch node {
            case .text, .span, .jump: break
            case .output(let pipeline): _ = try visitPipeline(pipeline, isAtRoot)
            case .choice(let pipeline, let then, let otherwise):
                _ = try visitPipeline(pipeline, isAtRoot)
                try visitNodes(then + otherwise, isAtRoot: isAtRoot)
            case .with(let pipeline, let inner, let otherwise), .range(let pipeline, let inner, let otherwise):
                _ = try visitPipeline(pipeline, isAtRoot)
                try visitNodes(inner, isAtRoot: false)
                try visitNodes(otherwise, isAtRoot: isAtRoot)
            }
        }
    }

    /// - Returns: whether the result is sure to be in locked memory.
    private mutating func visitPipeline(_ pipeline: Template.Pipeline, _ isAtRoot: Bool) throws(TextError) -> Bool {
        line = pipeline.line
        var isLocked = false
        for call in pipeline.calls {
            for operand in call.operands where try visitOperand(operand, isAtRoot) { isLocked = true }
            guard let function = call.function else { continue }
            if isLocked { try PayloadFunctions.checkTakesLocked(function) }
            isLocked = isLocked && !PayloadFunctions.judging.contains(function)
            guard let kind = PayloadTemplate.Kind(rawValue: function) else { continue }
            isLocked = true
            guard case .literal(let literal)? = call.operands.first else {
                names[kind, default: []].insert("")
                continue
            }
            guard let name = literal.string, !name.isEmpty else { throw .invalid("\(function) needs a name in quotes") }
            names[kind, default: []].insert(name)
        }
        return isLocked
    }

    private mutating func visitOperand(_ operand: Template.Operand, _ isAtRoot: Bool) throws(TextError) -> Bool {
        switch operand {
        case .pipeline(let inner, _): return try visitPipeline(inner, isAtRoot)
        case .field(let isRoot, let path) where isRoot || isAtRoot: try Self.checkPath(path)
        case .field, .variable, .literal: break
        }
        return false
    }

    private static func checkPath(_ path: [String]) throws(TextError) {
        for (depth, name) in path.enumerated() where path[..<depth] != ["Service", "Labels"] {
            let known = fields[Array(path[..<depth])] ?? []
            guard known.contains(name) else { throw TemplateEvaluation.missingField(name, among: known) }
        }
    }
}
