import Model

extension ExecTool {
    /// Whether it is part of `port-forward`.
    package var isForward: Bool { self == .connect || self == .hold }

    /// The helper's word for it; empty: this version does not know it.
    package var word: String {
        switch self {
        case .connect: "connect"
        case .hold: "hold"
        case .pack: "pack"
        case .unpack: "unpack"
        default: ""
        }
    }
}
