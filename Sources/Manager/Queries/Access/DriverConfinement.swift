import DriverContract
import Meanings
import Model
import SharedRules
import Store
import Wire

/// Decides whether a secret's driver or hook may run, and what it may connect to.
///
/// These programs run on the leader, and send secrets to the servers in their settings. The users who chose those
/// settings are the secret's *authors*. A program is *held* if an author could no longer choose them. If an author is
/// only a deployer, it reaches only the stack's own and allowed networks among the cluster's.
package struct DriverConfinement {
    let store: ReplicatedStore

    /// Why a secret's driver or hook must not run, in words; `nil`: it may.
    package func holdReason(of secret: Secret, at time: Timestamp) -> String? {
        for author in secret.authors {
            let permits = store.users[author.userID]?.permits(at: time) ?? []
            guard !permits.contains(where: { $0.role == .admin }) else { continue }
            guard permits.contains(where: { $0.role == .deploy && $0.covers(secret.stack) }) else {
                let isRemoved = store.users[author.userID]?.removed != .zero
                return "\(author.name) has set it, and "
                    + (isRemoved ? "was removed" : "no longer has the role for that")
            }
            let bounds = StackBounds(of: secret.stack, in: store)
            let missing = secret.settingsInUse.flatMap(bounds.missing(for:))
            if !missing.isEmpty {
                return "\(author.name) has set it, and stack \(secret.stack) is not allowed \(missing.flags)"
            }
            if let bound = bounds.unreachable(among: secret.boundServices) {
                return "\(author.name) has set it, and stack \(secret.stack) is allowed no network of \(bound.host)"
            }
        }
        return nil
    }

    /// The cluster's subnets that a secret's programs may connect to; `nil`: all, since no deployer has chosen the address.
    package func openSubnets(of secret: Secret, at time: Timestamp) -> [Subnet]? {
        let authors = confinedAuthors(of: secret, at: time)
        let hasSomethingClosed =
            !store.networks.isEmpty || secret.driverTraits.avoidsHosts || authors.contains(where: \.avoidsLoopback)
        guard !authors.isEmpty, hasSomethingClosed else { return nil }
        let bounds = StackBounds(of: secret.stack, in: store)
        return store.networks.filter { bounds.reaches($0.value) }.compactMap(\.value.subnet)
    }

    /// Whether a secret's programs must stay off the leader's loopback, whose servers often trust every local client.
    package func avoidsLoopback(_ secret: Secret, at time: Timestamp) -> Bool {
        confinedAuthors(of: secret, at: time).contains(where: \.avoidsLoopback)
    }

    /// The authors who are neither administrators, nor root through their stack.
    private func confinedAuthors(of secret: Secret, at time: Timestamp) -> [DriverAuthor] {
        let deployers = secret.authors.filter { author in
            store.users[author.userID]?.permits(at: time).contains { $0.role == .admin } != true
        }
        return deployers.isEmpty || StackBounds(of: secret.stack, in: store).has(.root) ? [] : deployers
    }

    /// Every address that a node is known to have. Each is parsed and written again, so no node's own text reaches a
    /// firewall.
    package var nodeAddresses: [String] {
        let texts = store.allNodes.flatMap { (node: Node) -> [String] in
            [node.address, node.status?.address ?? ""] + (node.description?.network?.addresses ?? [])
        }
        return Set(texts.compactMap { IPAddress(endpoint: $0)?.text }).sorted()
    }
}

extension Secret {
    /// The present settings, and those with which earlier credentials have yet to be retired.
    fileprivate var settingsInUse: [SecretSpec] {
        [spec].compactMap(\.self)
            + versions.filter(\.isUnretired).compactMap(\.obtained).filter { $0.driver != spec?.driver }.map {
                obtained in
                SecretSpec {
                    $0.driver = obtained.driver
                    $0.rotation = RotationSpec { $0.seeds = obtained.seedNames }
                }
            }
    }
}

extension ReplicatedStore {
    package var driverConfinement: DriverConfinement { DriverConfinement(store: self) }
}
