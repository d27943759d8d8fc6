/// The levels of what managers store. A cluster works at one level, which rises once every manager has a higher one.
///
/// Level 2 renews certificates and rotates keys, level 3 has rollouts, level 4 has the audit trail, level 5 keeps the
/// user IDs of the first release's services, level 6 keeps sets together, level 7 has networks, ports and jobs,
/// level 8 has the rules for nodes that go and return, level 9 has variables, templates, grants and fetched values,
/// level 10 protects the tasks that a paused update has left, and level 11 has reason codes, accepted problems, the
/// homes of volumes, rollbacks to what has worked, ordered deploys, drivers that reach services, and address pools.
/// Level 12 has homes for bind mounts, migrations that a deploy waits for, registry logins outside releases, and
/// Compose's keys. Level 13 keeps unnamed volumes with their slots, and waits where a fact about data is missing.
/// `proto/README.md`, "Levels".
package enum FeatureLevel {
    /// The level of this version: an entry with a higher `min_level` is not applied.
    package static let own: UInt32 = 14
    /// The level of the previous release, whose programs work beside ours during an upgrade. Older peers are refused.
    package static let previous: UInt32 = 13
    /// The level of a store that records none. It is part of what is stored, so it never rises.
    package static let lowest: UInt32 = 3
    package static let audit: UInt32 = 4
    /// Sets, exposed versions, kept credentials, and a reaction for a whole service.
    package static let sets: UInt32 = 6
    /// Networks, published ports, jobs, and the stack as a field.
    package static let networks: UInt32 = 7
    /// Tasks are taken back, a node's limits are checked at the request, and former members inherit nothing.
    package static let returns: UInt32 = 8
    /// Variables from secrets, templates and grants.
    package static let consumers: UInt32 = 9
    /// Scheduled rotations, values from drivers, and the secrets and options of hooks.
    package static let drivers: UInt32 = 9
    /// Docker's API in tasks, and draining.
    package static let gateway: UInt32 = 9
    /// A paused update keeps its rollback target, and is not resumed by scaling down.
    package static let pausedUpdates: UInt32 = 10
    /// Faults beside the texts of failures, accepted problems, and a certificate's own life.
    package static let problems: UInt32 = 11
    /// Tasks stay with their volumes, wait for earlier writers, and leave a drained node in their update order.
    package static let volumes: UInt32 = 11
    /// A rollback returns to the last spec that has worked, and a stack is rolled back as a whole.
    package static let provenSpecs: UInt32 = 11
    /// A service that is created from this level on, and names no log driver, has its engine's.
    package static let engineLogs: UInt32 = 11
    /// A deploy waits for dependencies and values; a stack may generate a value, and a job may be one-off.
    package static let order: UInt32 = 11
    /// Drivers reach services by name, credentials are tried again, and one that a task has opened last stays.
    package static let logins: UInt32 = 11
    /// Nodes probe their paths, and the ranges of addresses are settings.
    package static let paths: UInt32 = 11
    /// Users with permits, and stacks with allowances.
    package static let users: UInt32 = 11
    /// A certificate authority, and sources that ask for a rest.
    package static let certificates: UInt32 = 11
    /// Writable bind mounts have homes, and a home knows its data from another folder of the same name.
    package static let places: UInt32 = 12
    /// A node tells an administrator what its container engine runs.
    package static let surveys: UInt32 = 12
    /// A node gives a task's last output with its values hidden, copies its files, and connects to its ports.
    package static let taskTools: UInt32 = 12
    /// A deploy runs a migration and waits for it, a one-off task has its client's streams, and a rollback undoes pruning.
    package static let migrations: UInt32 = 12
    /// A successor is proved before its predecessor stops, a registry login has no rollout, and a restart keeps its image.
    package static let successors: UInt32 = 12
    /// A failed request to an outside store is repeated after 30 s at first, and a driver's registry login has no rollout.
    package static let outsideStores: UInt32 = 12
    /// A stack remembers its folder, a first start creates missing folders, and services have Compose's further options.
    package static let composeKeys: UInt32 = 12
    /// Notifications, a record of scheduled runs and of revocations, and times that are corrected after a wrong clock.
    package static let slowFaults: UInt32 = 12
    /// Allowances are checked against where a thing leads, and the cluster remembers what a removed user has left.
    package static let leavers: UInt32 = 12
    /// The times of a secret's last rotation are kept, for `secret report`.
    package static let reports: UInt32 = 12
    /// A service that is created from this level on gets its gateway also where the engine is in a swarm.
    package static let besideSwarm: UInt32 = 12
    /// A node passes a task on if its image is for another processor.
    package static let processors: UInt32 = 12
    /// A deploy repeats a migration whose secrets or configs have changed since its last run.
    package static let outdatedMigrations: UInt32 = 13
    /// A task records the names that are pinned in its `/etc/hosts`, and is replaced when one gets another address.
    package static let pinnedNames: UInt32 = 13
    /// Connections are held while a task is replaced on purpose.
    package static let handovers: UInt32 = 13
    /// The cluster remembers the moves from Docker Swarm that have not ended, and tasks can leave an engine's network.
    package static let moves: UInt32 = 13
    /// The cluster remembers kept volumes and shares, and waits for the nodes that have not reported their data.
    package static let keptData: UInt32 = 13
    /// The scheduler chooses a successor's node before the old task stops, and a deploy can replace unchanged tasks.
    package static let provenNodes: UInt32 = 13
    /// A service that is created from this level on is a problem if it keeps exiting with 0.
    package static let quickExits: UInt32 = 13
    /// Messages can be plain JSON, and a new leader knows which problems have returned.
    package static let laterMessages: UInt32 = 13
    /// Each key of a JSON document can become a variable.
    package static let documents: UInt32 = 13
    /// A secret can be marked as an application's key, a data key changes only by force, and values can be base64.
    package static let dataKeys: UInt32 = 13
    /// A stack can be stopped, started and restarted.
    package static let stoppedStacks: UInt32 = 13
    /// The rollback of a stack restores the settings of its drivers.
    package static let driverRollbacks: UInt32 = 13
    /// A set remembers the members that its stack's files no longer have.
    package static let leftMembers: UInt32 = 13
    /// Values in logs are recorded, and programs' output is masked also where they have encoded a value.
    package static let maskedOutput: UInt32 = 13
    /// An expired permit counts as removed, no past access is forgotten, and a deployer's driver stays off loopback.
    package static let closedGuards: UInt32 = 13
    /// A registry login that nobody could try waits beside the stored one.
    package static let untriedLogins: UInt32 = 13
    /// A signing key reaches every task before any signs with it.
    package static let signingKeys: UInt32 = 13
    /// The cluster signs tokens with which services and drivers prove who they are.
    package static let identityTokens: UInt32 = 13
    /// A user can be made to sign in at the firm's OpenID provider.
    package static let signOn: UInt32 = 13
    /// A snapshot's file ends without a hash of its content.
    package static let unhashedSnapshots: UInt32 = 13
}
