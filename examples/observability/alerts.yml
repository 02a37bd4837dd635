# Alerts for Supvisors. docs/reference/api/metrics.md explains the series; alerts_test.yml shows when each alert fires.
#
# Planned work is quiet: if users have shut down or drained a node, the alerts about its absence wait for another 600 seconds.
groups:
  - name: processes
    rules:
      # A failure on one node is over once the cluster has run the process on another.
      - alert: SupvisorsProcessFatal
        expr: supvisors_process_state == 200 unless supvisors_process_superseded == 1
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.group }}:{{ $labels.name }} is FATAL on {{ $labels.instance }}'
          description: The starts have failed, and the daemon does not retry. Its log and supervisorctl status tell why.

      # Unlike the state, this count persists through the next start attempt.
      - alert: SupvisorsProcessDoesNotStart
        expr: supvisors_process_failed_starts > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.group }}:{{ $labels.name }} does not start on {{ $labels.instance }}'
          description: '{{ $value }} starts in a row have failed.'

      - alert: SupvisorsProcessRestarts
        expr: increase(supvisors_process_restarts_total[15m]) > 3 unless supvisors_process_superseded == 1
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.group }}:{{ $labels.name }} is restarted again and again on {{ $labels.instance }}'
          description: 'About {{ $value | humanize }} restarts in a quarter of an hour.'

      - alert: SupvisorsApplicationFailure
        expr: >
          max by (job, application) (supvisors_application_failure{severity="major"}) == 1
          unless on (job, application) time() - supvisors_application_planned_outage_time_seconds < 600
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The application {{ $labels.application }} lacks a program that it requires

      - alert: SupvisorsReplicasDegraded
        expr: >
          max by (job, application, program) (supvisors_replicas_desired - supvisors_replicas_running) > 0
          unless on (job, application) time() - supvisors_application_planned_outage_time_seconds < 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.application }}:{{ $labels.program }} lacks {{ $value }} of its replicas'
          description: supervisorctl apps says why they do not run.

      - alert: SupvisorsReplicasUnhealthy
        expr: max by (job, application, program) (supvisors_replicas_unhealthy) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} replicas of {{ $labels.application }}:{{ $labels.program }} fail their health check'
          description: supervisorctl apps shows the result of the check.

      - alert: SupvisorsJobFailed
        expr: max by (job, application, program) (supvisors_job_failed) == 1
        labels: {severity: warning}
        annotations:
          summary: 'The last run of {{ $labels.application }}:{{ $labels.program }} has failed'
          description: supervisorctl apps says how it ended. The next run ends this alert.

      # The previous alert covers jobs with replicas, whose next run may succeed on another node.
      - alert: SupvisorsScheduledRunFailed
        expr: >
          supvisors_process_last_run_failed == 1 and supvisors_process_next_run_time_seconds
          unless supvisors_process_superseded == 1
          unless on (job, instance, group, name) supvisors_process_info{placement="replicas"}
        labels: {severity: warning}
        annotations:
          summary: 'The last run of {{ $labels.group }}:{{ $labels.name }} on {{ $labels.instance }} has failed or was stopped'

      # This alert also finds a job that a user has paused and forgotten. Name your own daily jobs in the selector.
      # For a job that runs on every node, remove "max by" to be alerted for each node.
      - alert: SupvisorsJobOverdue
        expr: >
          time() - max by (job, application, program)
          (supvisors_job_last_success_timestamp_seconds{program=~"daily-.*"}) > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.application }}:{{ $labels.program }} has not succeeded for {{ $value | humanizeDuration }}'
          description: supervisorctl history shows its runs, and supervisorctl status shows whether it is paused.

  - name: deploys
    rules:
      # The state lasts until the next roll-out, so the alert ends by itself after an hour.
      - alert: SupvisorsDeployFailed
        expr: >
          max by (job, kind, name, state) (supvisors_rollout_state{state=~"back|degraded"}) == 1
          unless on (job, kind, name, state)
          (min_over_time(supvisors_rollout_state[1h]) == 1 and supvisors_rollout_state offset 1h)
        labels: {severity: warning}
        annotations:
          summary: 'The roll-out of the {{ $labels.kind }} {{ $labels.name }} has failed'
          description: '{{ if eq $labels.state "back" }}It was rolled back.{{ else }}Some of its processes are down.{{ end }}'

      - alert: SupvisorsRollbackFailed
        expr: max by (job, kind, name) (supvisors_rollout_state{state="failed"}) == 1
        labels: {severity: critical}
        annotations:
          summary: 'A node could not roll back the {{ $labels.kind }} {{ $labels.name }}'
          description: supervisorctl doctor says what to do.

      - alert: SupvisorsDeployStuck
        expr: max by (job, kind, name) (supvisors_rollout_state{state="running"}) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The roll-out of the {{ $labels.kind }} {{ $labels.name }} has been running for an hour'

      - alert: SupvisorsNodeBehind
        expr: supvisors_rollout_behind == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} lacks the current version of the {{ $labels.kind }} {{ $labels.name }}'
          description: supervisorctl doctor says why the node does not catch up.

  - name: cluster
    rules:
      - alert: SupvisorsNoMajority
        expr: supvisors_spare_voters < 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} does not reach a majority of the voters'
          description: It runs no job, exclusive replica or other process that needs a lease.

      # Only the other nodes can report a planned shutdown, so the reboot of a single server has no grace period.
      - alert: SupvisorsNodeDown
        expr: >
          up{job="supvisors"} == 0
          unless on (job, instance) (
            last_over_time(supvisors_node_info[15m])
            and on (job, identifier) time() - supvisors_instance_shutdown_time_seconds < 600
          )
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The node {{ $labels.instance }} does not answer

      - alert: SupvisorsNodeLost
        expr: >
          count by (job, identifier) (supvisors_instance_state != 3) > 0
          unless on (job, identifier) time() - supvisors_instance_shutdown_time_seconds < 600
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The node {{ $labels.identifier }} is not RUNNING for {{ $value }} of the nodes

      - alert: SupvisorsNoMaster
        expr: sum by (job, instance) (supvisors_instance_master) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} knows no Master'

      - alert: SupvisorsMastersDiffer
        expr: count by (job) (count by (job, identifier) (supvisors_instance_master == 1)) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: There are {{ $value }} Masters
          description: The network is split, or was. When it heals, the nodes agree on one Master and look for conflicts.

      - alert: SupvisorsNotInOperation
        expr: supvisors_fsm_state != 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is not in OPERATION'
          description: 'Its state is {{ $value }}; docs/reference/api/metrics.md lists the codes.'

      - alert: SupvisorsConflict
        expr: max by (job) (supvisors_conflicts) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} programs run on more than one node'
          description: With conciliation_strategy=USER, a user must decide which copy continues.

      - alert: SupvisorsStreamDown
        expr: supvisors_stream_up == 0 and on (job, instance, identifier) supvisors_gossip_member_up == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} hears of {{ $labels.identifier }}, and not what happens there'

      - alert: SupvisorsStreamLags
        expr: supvisors_stream_lag_entries > 1000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.identifier }} does not keep up with what happens on {{ $labels.instance }}'

      - alert: SupvisorsGossipIsLate
        expr: supvisors_gossip_health_score > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is too busy, or its network too slow, to answer the others in time'

  - name: daemon
    rules:
      - alert: SupvisorsProblem
        expr: >
          max by (job, application, check) (supvisors_problems_open{severity="error"}) > 0
          unless on (job, application) time() - supvisors_application_planned_outage_time_seconds < 600
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'The check {{ $labels.check }} has found an error in {{ or $labels.application "the cluster" }}'
          description: supervisorctl doctor shows the cause and the next command.

      - alert: SupvisorsListenerOverflow
        expr: increase(supvisors_listener_dropped_events_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: The event listeners {{ $labels.pool }} have lost events on {{ $labels.instance }}
          description: They are too slow, or none of them works. More of them (numprocs) or a larger buffer_size may help.

      - alert: SupvisorsLogFailure
        expr: increase(supvisors_process_log_failures_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.stream }} of {{ $labels.group }}:{{ $labels.name }} cannot be logged on {{ $labels.instance }}'
          description: The disk may be full. The activity log tells the error.

      - alert: SupvisorsDiskFull
        expr: supvisors_host_filesystem_ratio > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The disk {{ $labels.mountpoint }} of {{ $labels.instance }} is {{ $value | humanizePercentage }} full'

      - alert: SupvisorsCredentialExpires
        expr: max by (job, kind, credential) (supvisors_credential_expiring) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The credential {{ $labels.credential }} ({{ $labels.kind }}) expires soon, or has expired'
          description: supervisorctl doctor shows the date, and how to renew it.
