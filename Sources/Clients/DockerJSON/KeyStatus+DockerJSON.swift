import Bytes
import Meanings
import Model
import Text

extension KeyStatus {
    /// The cluster's keys and lock; Docker has no counterpart.
    package var dockerJSON: JSON {
        [
            "Root": .string(rootKeyText), "RootEpoch": JSON(rootEpoch), "PayloadEpoch": JSON(payloadEpoch),
            "LinkEpoch": JSON(linkEpoch), "Turning": .bool(turning),
            "OldKeys": .array(oldKeys.map { ["Kind": .string($0.kind.word), "Epoch": JSON($0.epoch)] }),
            "Purge": JSON(purge.rawValue), "Nodes": JSON(nodes), "NodesOnRoot": JSON(nodesOnRoot),
            "NodesOnLink": JSON(nodesOnLink), "NodesAway": JSON(nodesAway), "Behind": behind.dockerJSON,
            "Lock": .bool(!noDefaultLock), "RootWasUnlocked": .bool(rootWasUnlocked),
            "Autolock": .bool(autolock), "PeerUnlock": .bool(peerUnlock), "Passphrase": .bool(passphrase),
            "CertificateSeconds": JSON(certificateSeconds),
        ]
    }

    /// `ed25519:` and the root's public key in hexadecimal; empty without a key.
    package var rootKeyText: String {
        rootKey.isEmpty ? "" : "ed25519:" + Hex.text(rootKey)
    }
}
