# Alert rules for the metrics of conclave-web. The manual's Users/Monitoring/Metrics.md says what to do.
#
# Every manager reports the figures of the whole cluster, so those rules merge the instances of a job.
groups:
  - name: conclave
    rules:
      - alert: ConclaveDaemonDown
        expr: conclave_daemon_state{state="down"} == 1
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "The daemon of {{ $labels.instance }} does not answer." }
      - alert: ConclaveNoQuorum
        expr: conclave_daemon_state{state="no-quorum"} == 1
        for: 30s
        labels: { severity: critical }
        annotations: { summary: "The manager of {{ $labels.instance }} has no leader." }
      - alert: ConclaveLocked
        expr: conclave_daemon_state{state="locked"} == 1
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "The manager of {{ $labels.instance }} is locked." }
      - alert: ConclaveManagerUnhealthy
        expr: max by (job, manager) (conclave_manager_healthy) == 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "Manager {{ $labels.manager }} is unreachable, recovering, or has a full disk." }
      - alert: ConclaveLeaderFlapping
        expr: increase(conclave_leader_changes_total[15m]) > 5
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} has seen more than five leaders in 15 minutes." }
      - alert: ConclaveSlowDisk
        expr: rate(conclave_log_write_seconds_total[10m]) / rate(conclave_log_writes_total[10m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "A write of the log takes over 100 ms on {{ $labels.instance }}." }
      - alert: ConclaveDiskLow
        expr: conclave_disk_free_bytes < 1e9
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} has less than 1 GB for its state." }
      - alert: ConclaveRequestsUnserved
        expr: increase(conclave_requests_unserved_total[10m]) > 5
        labels: { severity: warning }
        annotations: { summary: "Requests to {{ $labels.instance }} fail for lack of a leader, of time or of room." }
      - alert: ConclaveNodeDown
        expr: max by (job, node) (conclave_node_ready) == 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Node {{ $labels.node }} is down." }
      - alert: ConclaveServiceDegraded
        expr: min by (job, service) (conclave_service_desired_tasks - conclave_service_running_tasks) > 0
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "Service {{ $labels.service }} lacks {{ $value }} tasks." }
      - alert: ConclaveTasksFailing
        expr: max by (job) (increase(conclave_task_failures_total[15m])) > 5
        labels: { severity: warning }
        annotations: { summary: "More than five tasks have failed in 15 minutes." }
      - alert: ConclaveRolloutStuck
        expr: max by (job, state) (conclave_rollouts{state=~"paused|rolling back"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "A rollout has been {{ $labels.state }} for 15 minutes." }
      - alert: ConclaveTasksBehind
        expr: min by (job, kind, name) (conclave_tasks_behind) > 0
        for: 1h
        labels: { severity: warning }
        annotations: { summary: "Tasks lack the current version of {{ $labels.name }}." }
      - alert: ConclaveSecretExpiring
        expr: max by (job) (conclave_expiring) > 0
        labels: { severity: warning }
        annotations: { summary: "{{ $value }} secrets or configs have expired, or will soon." }
      - alert: ConclaveRotationOverdue
        expr: max by (job, name) (conclave_rotation_overdue) == 1
        labels: { severity: warning }
        annotations: { summary: "The rotation of {{ $labels.name }} is overdue." }
      - alert: ConclaveCertificateExpiring
        expr: conclave_certificate_expiry_timestamp_seconds - time() < 12 * 3600
        for: 1h
        labels: { severity: warning }
        annotations: { summary: "The certificate of {{ $labels.instance }} is not being renewed." }
      - alert: ConclaveBackupOld
        expr: time() - max by (job) (conclave_backup_timestamp_seconds) > 2 * 86400
        for: 1h
        labels: { severity: warning }
        annotations: { summary: "The last backup is older than two days." }
      - alert: ConclaveJoinsRefused
        expr: increase(conclave_joins_refused_total[1h]) > 10
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} has turned more than ten joiners away in an hour." }
      - alert: ConclaveAuditFull
        expr: max by (job) (conclave_audit_used_ratio) > 0.9
        labels: { severity: warning }
        annotations: { summary: "The audit trail will soon drop records early." }
      - alert: ConclaveWarnings
        expr: max by (job) (conclave_warnings) > 0
        for: 1h
        labels: { severity: info }
        annotations: { summary: "conclave status shows {{ $value }} warnings." }
