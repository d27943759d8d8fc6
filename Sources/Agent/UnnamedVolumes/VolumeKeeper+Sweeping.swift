import Containers
import Model
import Platform
import Wire

// MARK: - Forgetting and removing volumes

extension VolumeKeeper {
    private static let sweepPause = Duration.seconds(60)

    /// - Parameter changed: called when the managers should hear of `keptVolumes` at once.
    package func startKeeping(changed: @escaping () -> Void) {
        environment.time.after(Self.sweepPause) { [weak self] in
            self?.sweepVolumes()
            self?.startKeeping(changed: changed)
        }
    }

    /// Called when the engine has come back, or its list of volumes has changed.
    package func noteEngineChange() {}

    /// Forgets the volumes that somebody has removed, and removes those whose time is over.
    private func sweepVolumes() {
        guard !isSweeping else { return }
        isSweeping = true
        describeContainers(of: users.filter { $0.keeping != nil }) { [self] failure in
            guard failure == nil else { return isSweeping = false }
            let known = ledger.rows
            engine.listVolumes { [self] answer in
                guard case .success(let list) = answer else { return isSweeping = false }
                changeLedger { ledger in
                    for row in known where list.labels[row.name] == nil && ledger.rows.contains(row) {
                        ledger.forget(row.name)
                    }
                    // A daemon may have died between a container's removal and the note of it.
                    ledger.noteEnd(of: ledger.rows.filter { $0.isInUse && !isHeld($0.name) }.map(\.name), at: now)
                }
                findEmpty(among: known.filter { !$0.isInUse }[...], found: [], known: known)
            }
        }
    }

    private func findEmpty(among rows: ArraySlice<KeptVolume>, found empty: Set<String>, known: [KeptVolume]) {
        guard let row = rows.first else { return removeSurplus(empty: empty, known: known) }
        engine.examineVolume(row) { [self] content in
            let found = content?.files.hasFiles == false ? empty.union([row.name]) : empty
            findEmpty(among: rows.dropFirst(), found: found, known: known)
        }
    }

    private func removeSurplus(empty: Set<String>, known: [KeptVolume]) {
        isSweeping = false
        for name in ledger.surplus(empty: empty, at: now)
        where !isHeld(name) && known.contains(where: { $0.name == name && ledger.rows.contains($0) }) {
            engine.removeVolume(name) { [self] isGone in
                if isGone { changeLedger { $0.forget(name) } }
            }
        }
    }
}
