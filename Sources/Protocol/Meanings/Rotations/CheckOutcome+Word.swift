import Model

extension CheckOutcome {
    package var word: String {
        switch self {
        case .unspecified: "works"
        case .refused: "refused"
        case .gone: "gone"
        case .seedRefused: "seed refused"
        case .away: "server away"
        default: "not checked"
        }
    }
}
