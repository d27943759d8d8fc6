import Bytes
import Model

extension KeyEpoch {
    package init(_ kind: KeyKind, epoch: UInt32, commitment: Bytes) {
        self.init()
        self.kind = kind
        self.epoch = epoch
        self.commitment = commitment
    }
}

extension KeyKind {
    package var word: String {
        switch self {
        case .payload: "payload"
        case .link: "link"
        case .root: "root"
        case .unlock: "unlock"
        case .log: "log"
        default: "unknown"
        }
    }
}
