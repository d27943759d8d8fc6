/// A shell command that does what the problems about backups advise, for tests that want no problem at all.
let backUpCluster =
    "{ conclave swarm recovery-key --save recovery.key && conclave backup create --force cluster.backup; } 2>&1"
