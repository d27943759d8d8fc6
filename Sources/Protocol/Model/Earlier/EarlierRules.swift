/// How the rules of an earlier feature level differ from today's.
///
/// A log holds commands, not results, and may hold entries of every level. Each must be applied as it was when it was
/// written, or managers would differ (S1). This is the only type that knows which level brought which rule. A fact is
/// true for the levels that had the old behaviour, so a rule is written for today, with the exception in one line:
///
///     if tx.earlier.lacksHomes { return }
///
/// Whose level is asked matters. `tx.earlier` is the entry's, and `tx.store.earlier` is the cluster's, which is higher
/// for an entry that was proposed while the level rose. Neither may replace the other in a rule that has been released.
/// A node has the rules of its release, and a service and its tasks have those of their `firstLevel`.
///
/// A fact's number never changes. `proto/README.md`, "Levels".
@frozen @usableFromInline
package struct EarlierRules: Sendable {
    @usableFromInline let level: UInt32

    @inlinable package init(level: UInt32) { self.level = level }

    /// Today's rules: every fact is false.
    @inlinable package static var none: EarlierRules { EarlierRules(level: .max) }
}

// MARK: - At level 1

extension EarlierRules {
    /// Exposures and the times of roles were not recorded, and services had other user IDs; see `FirstLevelRules`.
    @inlinable package var lacksLaterRecords: Bool { level == 1 }
    /// The state hash covered the texts of failures, so today's rules can't continue it.
    @inlinable package var hashesFailureTexts: Bool { level == 1 }
    /// A secret or config was in use while the previous spec of an updating service named it.
    @inlinable package var countsPreviousSpecsAsUsers: Bool { level == 1 }
    /// Scaling during an update replaced the spec that a rollback returns to.
    @inlinable package var losesRollbackTargetWhenScaled: Bool { level == 1 }
    /// After an automatic rollback, the spec that had failed became the rollback target.
    @inlinable package var keepsFailedSpecs: Bool { level == 1 }
    /// A request for the current spec left the state `rollbackCompleted` as it was.
    @inlinable package var keepsRollbackState: Bool { level == 1 }
    /// A deployment that was refused as incomplete kept its staged pieces.
    @inlinable package var keepsIncompleteDeployments: Bool { level == 1 }
    /// A staged deployment that began in the future did not expire.
    @inlinable package var keepsFutureDeployments: Bool { level == 1 }
    /// The size of a service's spec was not checked.
    @inlinable package var lacksSpecSizeLimit: Bool { level == 1 }
    /// A service could name a secret whose credential was retired, and two versions of one secret or config.
    @inlinable package var allowsRetiredAndDoubleReferences: Bool { level == 1 }
}

// MARK: - Below level 4

extension EarlierRules {
    /// There was no audit trail, and no setting for its length.
    @inlinable package var lacksAuditTrail: Bool { level < 4 }
}

// MARK: - Below level 6

extension EarlierRules {
    /// The end of a config's certificate was read by `CertificateEnd.findFirst`, which knows fewer forms.
    @inlinable package var usesFirstCertificateReader: Bool { level < 6 }
    /// A rollback moved one secret without the rest of its set, and its rollout was not marked as a rollback.
    @inlinable package var lacksSetRollbacks: Bool { level < 6 }
    /// The end of a rollout marked no version as rolled back, and kept no credential for the tasks that may use it.
    @inlinable package var lacksKeptCredentials: Bool { level < 6 }
    /// A request to retire a secret's credentials was an ordinary update.
    @inlinable package var ignoresRetireRequests: Bool { level < 6 }
    /// A request to mark a node as compromised was an ordinary change of settings.
    @inlinable package var ignoresCompromisedNodes: Bool { level < 6 }
    /// The audit record of a rollout's end named neither versions nor a cause.
    @inlinable package var auditsRolloutsWithoutDetail: Bool { level < 6 }
    /// The entry that rotated a link key or the root was not recorded.
    @inlinable package var lacksKeyTurnIndex: Bool { level < 6 }
}

// MARK: - Below level 7

extension EarlierRules {
    /// Only a label said which stack an object was in.
    @inlinable package var lacksStackField: Bool { level < 7 }
    /// A spec with `{{if}}` or `{{with}}` was refused.
    @inlinable package var refusesConditions: Bool { level < 7 }
    /// A service had no job status, and a task's iteration was not checked.
    @inlinable package var lacksJobs: Bool { level < 7 }
    /// Services and tasks got no networks, addresses or published ports.
    @inlinable package var lacksNetworks: Bool { level < 7 }
    /// A node got no number for its address in the tunnel.
    @inlinable package var lacksNodeNumbers: Bool { level < 7 }
}

// MARK: - Below level 8

extension EarlierRules {
    /// A new service got the lowest free user ordinal, whatever the nodes' ranges of IDs.
    @inlinable package var reusesOrdinals: Bool { level < 8 }
    /// When a manager left, only the managers' join tokens were rotated.
    @inlinable package var keepsWorkerTokens: Bool { level < 8 }
    /// The tasks that a returning node had kept running were not taken back.
    @inlinable package var takesNoTasksBack: Bool { level < 8 }
    /// A deploy could not ask for a new lookup of an unchanged image.
    @inlinable package var ignoresDeployedLookups: Bool { level < 8 }
}

// MARK: - Below level 9

extension EarlierRules {
    /// Secrets and configs could not be templates.
    @inlinable package var lacksTemplates: Bool { level < 9 }
    /// A spec was refused if a variable came from a secret or a config, or if a restart had a `verify`.
    @inlinable package var lacksSecretVariables: Bool { level < 9 }
    /// There were no grants, so every workload was a service.
    @inlinable package var lacksGrants: Bool { level < 9 }
    /// A secret with a driver was refused, and the settings of rotations were ignored.
    @inlinable package var lacksDrivers: Bool { level < 9 }
    /// A task that was told to stop got no time to drain.
    @inlinable package var lacksDraining: Bool { level < 9 }
    /// The receipt for an unlock key gave the cluster's spec a new revision.
    @inlinable package var revisesSpecOnReceipt: Bool { level < 9 }
}

// MARK: - Below level 10

extension EarlierRules {
    /// Any new spec resumed a paused update, and replaced its rollback target.
    @inlinable package var resumesPausedUpdates: Bool { level < 10 }
}

// MARK: - Below level 11

extension EarlierRules {
    /// A failure was kept only as a text, without a `Fault` or a reason code.
    @inlinable package var storesFaultsAsText: Bool { level < 11 }
    /// A request to accept or reopen a problem was an ordinary change of settings.
    @inlinable package var lacksAcceptances: Bool { level < 11 }
    /// A version did not record when to warn of its certificate's end.
    @inlinable package var lacksCertificateWarnings: Bool { level < 11 }
    /// Volumes had no homes, so a service moved without its volumes.
    @inlinable package var lacksHomes: Bool { level < 11 }
    /// A node did not report its engine's volumes.
    @inlinable package var listsNoVolumes: Bool { level < 11 }
    /// A new service recorded neither its level nor that its spec had yet to work.
    @inlinable package var lacksFirstLevel: Bool { level < 11 }
    /// A rollback returned to the previous spec, whether or not that had worked.
    @inlinable package var lacksProvenSpecs: Bool { level < 11 }
    /// A deploy left no record by which its stack could be rolled back.
    @inlinable package var lacksDeployRecords: Bool { level < 11 }
    /// The last version of a seed that had worked was not recorded.
    @inlinable package var lacksWorkingSeeds: Bool { level < 11 }
    /// A service that named no log driver got `json-file`, not its engine's driver.
    @inlinable package var ignoresEngineLogs: Bool { level < 11 }
    /// A deploy did not wait for dependencies or for drivers' values.
    @inlinable package var lacksHolds: Bool { level < 11 }
    /// A deploy could change `internal` for a local network, although no engine follows that.
    @inlinable package var allowsChangeOfInternal: Bool { level < 11 }
    /// A driver's hosts were not bound to services, and a change of its user name was not checked.
    @inlinable package var lacksBoundServices: Bool { level < 11 }
    /// A request to check a credential, or to retire the old ones, was an ordinary update.
    @inlinable package var ignoresCredentialRequests: Bool { level < 11 }
    /// An old credential was kept for its tasks even if a compromised node had held it.
    @inlinable package var keepsExposedCredentials: Bool { level < 11 }
    /// A driver's first version counted as rolled back when its rollout failed, although it stayed in use.
    @inlinable package var rollsBackFirstVersions: Bool { level < 11 }
    /// The ranges of addresses were not settings, and a node probed no paths.
    @inlinable package var lacksAddressPools: Bool { level < 11 }
    /// The time at which a former manager's access ended was not recorded.
    @inlinable package var lacksManagerEnds: Bool { level < 11 }
    /// There was no certificate authority.
    @inlinable package var lacksAuthority: Bool { level < 11 }
    /// A source's request for a rest was not recorded.
    @inlinable package var ignoresRests: Bool { level < 11 }
}

// MARK: - Below level 12

extension EarlierRules {
    /// Writable bind mounts had no homes, so a service moved without its folders.
    @inlinable package var lacksPathHomes: Bool { level < 12 }
    /// Nodes examined no places, so a home could not tell its data from other data of the same name.
    @inlinable package var lacksPlaceFacts: Bool { level < 12 }
    /// The homes of a removed service were not marked as left.
    @inlinable package var lacksLeftHomes: Bool { level < 12 }
    /// Moving a volume added no home for its other owners, refused no kept volume, and left no mark in the cluster.
    @inlinable package var movesOnlyRecordedHomes: Bool { level < 12 }
    /// A container outside the cluster that wrote to a place did not hold back a service's first start.
    @inlinable package var ignoresForeignWriters: Bool { level < 12 }
    /// On an engine that is in a swarm, a task saw that swarm instead of its gateway.
    @inlinable package var seesEngineSwarm: Bool { level < 12 }
    /// For the tasks of a service that keeps this view. Of all that a node reads from a task's level, only the view is old.
    package static let lastLevelThatSeesEngineSwarm: UInt32 = 11
    /// A deploy ran a migration again only if it had failed for good.
    @inlinable package var repeatsOnlyFailedMigrations: Bool { level < 12 }
    /// The record of a deploy lacked the services that it had pruned, so no rollback restored them.
    @inlinable package var forgetsPrunedServices: Bool { level < 12 }
    /// Pruning a stack removed its one-off jobs too.
    @inlinable package var prunesOneOffJobs: Bool { level < 12 }
    /// Pruning a stack ignored the list of services to spare.
    @inlinable package var prunesSparedServices: Bool { level < 12 }
    /// A spec that waits for a client's streams was accepted for any service, not only for a one-off job.
    @inlinable package var allowsAnyAttachment: Bool { level < 12 }
    /// No node was asked to prove a task's successor.
    @inlinable package var lacksSuccessorProofs: Bool { level < 12 }
    /// A registry login had a rollout, and was rolled back with its stack.
    @inlinable package var rollsOutRegistryLogins: Bool { level < 12 }
    /// A failed request to an outside store was repeated as soon as any other driver's.
    @inlinable package var retriesStoresQuickly: Bool { level < 12 }
    /// A service did not record its stack's folder, or the mount sources that it may create.
    @inlinable package var lacksStackOrigins: Bool { level < 12 }
    /// There were no notifications, and the names of their secrets were not reserved.
    @inlinable package var lacksNotifications: Bool { level < 12 }
    /// A rotation's status did not record when it was written, so a wrong clock could not be noticed.
    @inlinable package var lacksRotationStamps: Bool { level < 12 }
    /// The entry that revoked a join token or began to replace the authority's root was not recorded.
    @inlinable package var lacksRevocationIndex: Bool { level < 12 }
    /// The time since which backups had been failing was not recorded.
    @inlinable package var lacksBackupFailureStart: Bool { level < 12 }
    /// The times at which a version was replaced, verified and retired were not recorded.
    @inlinable package var lacksRotationEvidence: Bool { level < 12 }
    /// The stacks that had once had a secret or a place were not recorded.
    @inlinable package var lacksPastUses: Bool { level < 12 }
    /// Nothing followed what a user had left behind when a permit was taken away.
    @inlinable package var lacksRemovals: Bool { level < 12 }
    /// The users who had chosen a driver's settings were not recorded, so no driver was held.
    @inlinable package var lacksDriverAuthors: Bool { level < 12 }
    /// The names that deployers had given their services were not recorded.
    @inlinable package var lacksDeployerNames: Bool { level < 12 }
    /// Ended permits and allowances were not joined, and only ended allowances for secrets and root were kept.
    @inlinable package var remembersLessPastAccess: Bool { level < 12 }
    /// Nested allowances for paths were refused, since nodes followed links that a task could have planted.
    @inlinable package var refusesNestedBinds: Bool { level < 12 }
    /// A deployer's secret was not checked against the services that its driver reaches.
    @inlinable package var leavesDriverServersUnchecked: Bool { level < 12 }
    /// Aliases and host names needed no allowance, and no domain was reserved.
    @inlinable package var allowsAnyNetworkName: Bool { level < 12 }
    /// A deployer could create only networks with the stack's prefix, even with an allowance or `--root`.
    @inlinable package var createsOnlyOwnNetworks: Bool { level < 12 }
    /// An allowance without an ID covered any network of its name, even another stack's.
    @inlinable package var allowsNetworksByName: Bool { level < 12 }
    /// Mounting a public file such as `/etc/localtime` read-only needed an allowance.
    @inlinable package var lacksFreePaths: Bool { level < 12 }
    /// The log driver `journald` needed the allowance `--root`.
    @inlinable package var needsRootForJournal: Bool { level < 12 }
}

// MARK: - Below level 13

extension EarlierRules {
    /// A service of this level has some default that a new one lacks.
    @inlinable package var hasOtherDefaults: Bool { level < 13 }
    /// A migration did not run again for secrets or configs that had changed since its last run.
    @inlinable package var ignoresOutdatedMigrations: Bool { level < 13 }
    /// A task did not record the names in its `/etc/hosts`.
    @inlinable package var lacksPinnedNames: Bool { level < 13 }
    /// A task did not record the handover of its connections.
    @inlinable package var lacksHandovers: Bool { level < 13 }
    /// Moves from Docker Swarm were not recorded.
    @inlinable package var lacksSwarmMoves: Bool { level < 13 }
    /// Tasks could not leave an engine's network, so a network of that name stayed local.
    @inlinable package var staysInEngineNetworks: Bool { level < 13 }
    /// Kept volumes and shares were not recorded, and a node did not examine them.
    @inlinable package var lacksKeptData: Bool { level < 13 }
    /// Nothing waited for the nodes that had not reported their data, as after a restore.
    @inlinable package var lacksAwaitedNodes: Bool { level < 13 }
    /// A home forgot its data's identity when a claim was withdrawn, or its node was removed.
    @inlinable package var losesClaimedIdentities: Bool { level < 13 }
    /// The entry that asked a node to prove a successor was not recorded.
    @inlinable package var lacksSuccessorRequests: Bool { level < 13 }
    /// A deploy could not ask to replace unchanged tasks.
    @inlinable package var ignoresForcedDeploys: Bool { level < 13 }
    /// A service that kept exiting with 0 was not a problem.
    @inlinable package var ignoresQuickExits: Bool { level < 13 }
    /// The keys of a JSON document could not become variables.
    @inlinable package var lacksDocuments: Bool { level < 13 }
    /// The mark of a data key was a label like any other.
    @inlinable package var lacksDataKeys: Bool { level < 13 }
    /// The record of a deploy lacked its drivers' earlier settings.
    @inlinable package var lacksDriverRollbacks: Bool { level < 13 }
    /// A set did not record the members that its stack's files no longer had.
    @inlinable package var lacksLeftMembers: Bool { level < 13 }
    /// Values that appeared in a task's log were not recorded.
    @inlinable package var lacksLoggedValues: Bool { level < 13 }
    /// A program's output could quote a value that was encoded, or that its node had forgotten.
    @inlinable package var masksOutputLess: Bool { level < 13 }
    /// A permit that expired began no removal.
    @inlinable package var expiresPermitsQuietly: Bool { level < 13 }
    /// When the ended permits or allowances were too many, the oldest were dropped instead of merged.
    @inlinable package var forgetsOldestAccess: Bool { level < 13 }
    /// A deployer's driver could reach the loopback addresses.
    @inlinable package var allowsDriversOnLoopback: Bool { level < 13 }
    /// A registry login that nobody could try replaced the stored one at once.
    @inlinable package var lacksUntriedLogins: Bool { level < 13 }
    /// The mark of a signing key was a label like any other.
    @inlinable package var lacksSigningKeys: Bool { level < 13 }
    /// The cluster signed no tokens, and had neither an issuer nor allowances for audiences.
    @inlinable package var lacksIdentityTokens: Bool { level < 13 }
    /// A user could not be made to sign in at an OpenID provider.
    @inlinable package var lacksSignOn: Bool { level < 13 }
    /// A snapshot's file ended with a hash of its content.
    @inlinable package var hashesSnapshots: Bool { level < 13 }
}

// MARK: - Below level 14

extension EarlierRules {
    /// A service kept the defaults of the level that had created it, and old failures stayed mere texts.
    @inlinable package var keepsOldObjects: Bool { level < 14 }
    /// The mark of a key or a registry login also counted on the secrets that the cluster keeps for itself.
    @inlinable package var heedsMarksOfOwnSecrets: Bool { level < 14 }
    /// The replacement of a leaked signing key outdated no backup.
    @inlinable package var keepsBackupsAfterLeak: Bool { level < 14 }
    /// An old login was retired by the cluster's record alone: neither its server nor its clients' nodes were asked.
    @inlinable package var endsLoginsUnasked: Bool { level < 14 }
    /// `stack rollback` left a file alone once the last deploy's rollout had returned it to an earlier failed deploy's version.
    @inlinable package var mistakesReturnForChange: Bool { level < 14 }
    /// A cluster had neither a recovery key nor automatic backups, and did not record where a backup was stored.
    @inlinable package var lacksRecoveryKey: Bool { level < 14 }
    /// Managers had no default lock, so none made the cluster rotate its keys.
    @inlinable package var lacksDefaultLock: Bool { level < 14 }
    /// A leaked value was forgotten when its version was pruned.
    @inlinable package var forgetsLeakedValues: Bool { level < 14 }
    /// A version did not record that it came from a stack's file.
    @inlinable package var lacksFileOrigins: Bool { level < 14 }
}
