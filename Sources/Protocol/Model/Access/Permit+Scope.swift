extension UserRole: Comparable {
    package static let all: [UserRole] = [.view, .operate, .deploy, .admin]

    public static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }

    package var word: String {
        switch self {
        case .view: "view"
        case .operate: "operate"
        case .deploy: "deploy"
        case .admin: "admin"
        default: "no role"
        }
    }
}

extension Permit {
    package init(_ role: UserRole, on stack: String = "", logs: Bool = false) {
        self.init()
        self.role = role
        self.stack = stack
        self.logs = logs
    }

    /// Objects outside stacks have the empty name, and only an administrator's permit covers them.
    package func covers(_ stack: String) -> Bool {
        role == .admin || !stack.isEmpty && (self.stack.isEmpty || self.stack == stack)
    }

    /// Such as `view on shop, with logs`.
    package var text: String {
        role == .admin
            ? "admin"
            : "\(role.word) on \(stack.isEmpty ? "all stacks" : stack)\(logs && role < .deploy ? ", with logs" : "")"
    }
}
