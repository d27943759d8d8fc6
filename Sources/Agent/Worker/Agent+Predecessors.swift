import Model

// The managers count a task as ended once its node is down, so a node that returns may get a successor while the old
// program still runs. Only the node knows when that has ended (M2).

extension Agent {
    /// Whether a task that was asked to stop, or is held back, still holds something that `held` needs.
    ///
    /// An engine may keep a container's address and ports until it is removed, but gives them to the next one only at its
    /// start. So the successor is prepared while the old container is being removed.
    func awaitsPredecessor(_ held: HeldTask) -> Bool {
        (heldBack.isEmpty ? ending : ending.union(heldBack)).contains { id in
            guard let old = tasks[id], old.phase != .cleaned, old.task.kind != .grant, held.task.kind != .grant else {
                return false
            }
            let sharesEndpoint = old.task.sharesEndpoint(with: held.task)
            guard held.phase == .accepted else { return sharesEndpoint }
            guard old.mayHoldValues else { return false }
            return sharesEndpoint || old.task.sharesWork(with: held.task)
        }
    }

    /// Whether a restored cluster has given `held` the address of an unrelated task that is held back. Waiting could last for
    /// ever, as when that task needs a login from the database that `held` runs. A replacement gets another address.
    func hasTakenAddress(_ held: HeldTask) -> Bool {
        heldBack.contains { id in
            guard let old = tasks[id], id != held.task.id else { return false }
            return old.task.sharesAddress(with: held.task) && !old.task.sharesWork(with: held.task)
        }
    }

    /// Whether another task of the slot may still write to a kept volume that `held` has got. The leader stops that task
    /// once it hears of this, whatever the update order says (M2).
    func awaitsKeptVolume(_ held: HeldTask) -> Bool {
        guard held.sharesKeptVolume else { return false }
        return tasks.values.contains { other in
            other.task.id != held.task.id && other.task.name == held.task.name && other.mayHoldValues
                && other.phase != .accepted
        }
    }

    /// Starts the tasks that have waited for `id`, of which nothing is left.
    mutating func releaseSuccessors(of id: TaskID, at now: Moment, _ effects: inout [Effect]) {
        guard ending.remove(id) != nil else { return }
        for next in order where [.awaitsPredecessor, .awaitsVolume].contains(tasks[next]?.status.reason) {
            advanceTask(next, at: now, &effects)
        }
    }
}

extension StoredTask {
    /// Whether the two have the same slot or a place.
    fileprivate func sharesWork(with other: StoredTask) -> Bool {
        // By name, since a stack that is deployed again has new services.
        if kind == .service, serviceName == other.serviceName, slot == other.slot { return true }
        let own = spec?.program?.mounts ?? []
        let others = other.spec?.program?.mounts ?? []
        return own.contains { mount in
            guard mount.type == .volume else {
                return mount.place != nil && others.contains { $0.place == mount.place }
            }
            return mount.storage != .elsewhere && others.contains { $0.type == .volume && $0.source == mount.source }
        }
    }

    fileprivate func sharesAddress(with other: StoredTask) -> Bool {
        addresses.contains { mine in other.addresses.contains { $0.address == mine.address && mine.address != 0 } }
    }

    /// Whether the two have the same address or a port of the host.
    fileprivate func sharesEndpoint(with other: StoredTask) -> Bool {
        sharesAddress(with: other)
            || ports.contains { $0.isHostMode && other.ports.filter(\.isHostMode).contains(where: $0.collides) }
    }
}
