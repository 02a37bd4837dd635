# These tests check when each alert fires, and that no other alert does: promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: a program that nobody starts any more
    interval: 1m
    input_series:
      - {series: 'supvisors_process_state{job="supvisors", instance="a", group="g", name="p"}', values: '20 200x20'}
    promql_expr_test:
      - {expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 0m, exp_samples: []}
      - {expr: *firing, eval_time: 1m, exp_samples: [{labels: '{alertname="SupvisorsProcessFatal"}', value: 1}]}
  - name: a managed program that the cluster starts on another node after its retries
    interval: 1m
    input_series:
      - {series: 'supvisors_process_state{job="supvisors", instance="a", group="g", name="p"}', values: '0 200x20'}
      - {series: 'supvisors_process_restarts_total{job="supvisors", instance="a", group="g", name="p"}', values: '0 5x20'}
      - {series: 'supvisors_process_superseded{job="supvisors", instance="a", group="g", name="p"}', values: '0 1x20'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[20m])', eval_time: 20m, exp_samples: []}
  - name: a program between two attempts, whatever its state is
    interval: 1m
    input_series:
      - {series: 'supvisors_process_failed_starts{job="supvisors", instance="a", group="g", name="p"}', values: '0 1 1 2 2 2 3 0 0'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="SupvisorsProcessDoesNotStart"}', value: 1}]}
      - {expr: *firing, eval_time: 7m, exp_samples: []}
  - name: a program that comes back each time
    interval: 1m
    input_series:
      - {series: 'supvisors_process_restarts_total{job="supvisors", instance="a", group="g", name="p"}', values: '0+1x10 10x30'}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m, exp_samples: []}
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="SupvisorsProcessRestarts"}', value: 1}]}
      - {expr: *firing, eval_time: 40m, exp_samples: []}
  - name: an application on which three nodes agree
    interval: 1m
    input_series:
      - {series: 'supvisors_application_failure{job="supvisors", instance="a", application="a", severity="major"}', values: '0 1 1 1'}
      - {series: 'supvisors_application_failure{job="supvisors", instance="b", application="a", severity="major"}', values: '0 1 1 1'}
      - {series: 'supvisors_application_failure{job="supvisors", instance="c", application="a", severity="major"}', values: '0 1 1 1'}
      - {series: 'supvisors_application_failure{job="supvisors", instance="a", application="b", severity="minor"}', values: '1x5'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="SupvisorsApplicationFailure"}', value: 1}]}
  - name: a missing replica on which two nodes agree
    interval: 1m
    input_series:
      - {series: 'supvisors_replicas_desired{job="supvisors", instance="a", application="a", program="p"}', values: '3x10'}
      - {series: 'supvisors_replicas_running{job="supvisors", instance="a", application="a", program="p"}', values: '3 2x6 3x2'}
      - {series: 'supvisors_replicas_desired{job="supvisors", instance="b", application="a", program="p"}', values: '3x10'}
      - {series: 'supvisors_replicas_running{job="supvisors", instance="b", application="a", program="p"}', values: '3 2x6 3x2'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="SupvisorsReplicasDegraded"}', value: 1}]}
      - {expr: *firing, eval_time: 9m, exp_samples: []}
  - name: an application whose node does not return from planned work
    interval: 1m
    input_series:
      - {series: 'supvisors_application_planned_outage_time_seconds{job="supvisors", instance="a", application="a"}', values: '_ 30x20'}
      - {series: 'supvisors_application_failure{job="supvisors", instance="a", application="a", severity="major"}', values: '0 1x20'}
      - {series: 'supvisors_problems_open{job="supvisors", instance="a", application="a", check="fatal", severity="error"}', values: '_ 1x20'}
      - {series: 'supvisors_replicas_desired{job="supvisors", instance="a", application="a", program="p"}', values: '1x21'}
      - {series: 'supvisors_replicas_running{job="supvisors", instance="a", application="a", program="p"}', values: '1 0x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 11m, exp_samples: []}
      - {expr: *firing, eval_time: 12m, exp_samples: [{labels: '{alertname="SupvisorsApplicationFailure"}', value: 1}]}
      - expr: *firing
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="SupvisorsApplicationFailure"}', value: 1}
          - {labels: '{alertname="SupvisorsProblem"}', value: 1}
          - {labels: '{alertname="SupvisorsReplicasDegraded"}', value: 1}
  - name: an application that fails during the planned outage of another
    interval: 1m
    input_series:
      - {series: 'supvisors_application_planned_outage_time_seconds{job="supvisors", instance="a", application="a"}', values: '_ 30x5'}
      - {series: 'supvisors_application_failure{job="supvisors", instance="a", application="a", severity="major"}', values: '0 1x5'}
      - {series: 'supvisors_application_failure{job="supvisors", instance="a", application="b", severity="major"}', values: '0 1x5'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="SupvisorsApplicationFailure"}', value: 1}]}
  - name: a node that cannot be scraped
    interval: 1m
    input_series:
      - {series: 'up{job="supvisors", instance="a"}', values: '1 0 0 0'}
      - {series: 'up{job="supvisors", instance="b"}', values: '1 1 1 1'}
      - {series: 'up{job="else", instance="c"}', values: '0 0 0 0'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="SupvisorsNodeDown"}', value: 1}]}
  - name: a node that the others have lost
    interval: 1m
    input_series:
      - {series: 'supvisors_instance_state{job="supvisors", instance="a", identifier="c"}', values: '3 0 0 0'}
      - {series: 'supvisors_instance_state{job="supvisors", instance="b", identifier="c"}', values: '3 0 0 0'}
      - {series: 'supvisors_instance_state{job="supvisors", instance="a", identifier="b"}', values: '3 3 3 3'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="SupvisorsNodeLost"}', value: 1}]}
  - name: a planned reboot of five minutes
    interval: 1m
    input_series:
      - {series: 'up{job="supvisors", instance="c"}', values: '1 0x4 1x9'}
      - {series: 'supvisors_node_info{job="supvisors", instance="c", identifier="h3"}', values: '1 stale _x4 1x9'}
      - {series: 'supvisors_instance_state{job="supvisors", instance="a", identifier="h3"}', values: '3 0x4 1 3x8'}
      - {series: 'supvisors_instance_shutdown_time_seconds{job="supvisors", instance="a", identifier="h3"}', values: '_ 30x4 stale'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[15m])', eval_time: 15m, exp_samples: []}
  - name: a node that does not return from a planned shutdown
    interval: 1m
    input_series:
      - {series: 'up{job="supvisors", instance="c"}', values: '1 0x20'}
      - {series: 'supvisors_node_info{job="supvisors", instance="c", identifier="h3"}', values: '1 stale'}
      - {series: 'supvisors_instance_state{job="supvisors", instance="a", identifier="h3"}', values: '3 0x20'}
      - {series: 'supvisors_instance_shutdown_time_seconds{job="supvisors", instance="a", identifier="h3"}', values: '_ 30x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 11m, exp_samples: []}
      - expr: *firing
        eval_time: 12m
        exp_samples: &absent
          - {labels: '{alertname="SupvisorsNodeDown"}', value: 1}
          - {labels: '{alertname="SupvisorsNodeLost"}', value: 1}
  - name: a node that is killed during the planned reboot of another
    interval: 1m
    input_series:
      - {series: 'up{job="supvisors", instance="b"}', values: '1 0x5'}
      - {series: 'up{job="supvisors", instance="c"}', values: '1 0x5'}
      - {series: 'supvisors_node_info{job="supvisors", instance="b", identifier="h2"}', values: '1 stale'}
      - {series: 'supvisors_node_info{job="supvisors", instance="c", identifier="h3"}', values: '1 stale'}
      - {series: 'supvisors_instance_state{job="supvisors", instance="a", identifier="h2"}', values: '3 0x5'}
      - {series: 'supvisors_instance_state{job="supvisors", instance="a", identifier="h3"}', values: '3 0x5'}
      - {series: 'supvisors_instance_shutdown_time_seconds{job="supvisors", instance="a", identifier="h3"}', values: '_ 30x5'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: *absent}
  - name: a node without a Master, and one with
    interval: 1m
    input_series:
      - {series: 'supvisors_instance_master{job="supvisors", instance="a", identifier="a"}', values: '1 0 0 0'}
      - {series: 'supvisors_instance_master{job="supvisors", instance="a", identifier="b"}', values: '0 0 0 0'}
      - {series: 'supvisors_instance_master{job="supvisors", instance="b", identifier="a"}', values: '1 1 1 1'}
      - {series: 'supvisors_instance_master{job="supvisors", instance="b", identifier="b"}', values: '0 0 0 0'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="SupvisorsNoMaster"}', value: 1}]}
  - name: a network that is split
    interval: 1m
    input_series:
      - {series: 'supvisors_instance_master{job="supvisors", instance="a", identifier="a"}', values: '1 1 1 1'}
      - {series: 'supvisors_instance_master{job="supvisors", instance="a", identifier="b"}', values: '0 0 0 0'}
      - {series: 'supvisors_instance_master{job="supvisors", instance="b", identifier="a"}', values: '1 0 0 0'}
      - {series: 'supvisors_instance_master{job="supvisors", instance="b", identifier="b"}', values: '0 1 1 1'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="SupvisorsMastersDiffer"}', value: 1}]}
  - name: an election that does not end
    interval: 1m
    input_series:
      - {series: 'supvisors_fsm_state{job="supvisors", instance="a"}', values: '4 2x20'}
      - {series: 'supvisors_fsm_state{job="supvisors", instance="b"}', values: '4 5 4x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="SupvisorsNotInOperation"}', value: 1}]}
  - name: a conflict that nobody solves
    interval: 1m
    input_series:
      - {series: 'supvisors_conflicts{job="supvisors", instance="a"}', values: '0 2 2 2 2 0'}
      - {series: 'supvisors_conflicts{job="supvisors", instance="b"}', values: '0 2 2 2 2 0'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="SupvisorsConflict"}', value: 1}]}
      - {expr: *firing, eval_time: 5m, exp_samples: []}
  - name: a stream that cannot be opened; a node that is not there has none
    interval: 1m
    input_series:
      - {series: 'supvisors_stream_up{job="supvisors", instance="a", identifier="b"}', values: '1 0 0 0'}
      - {series: 'supvisors_gossip_member_up{job="supvisors", instance="a", identifier="b"}', values: '1 1 1 1'}
      - {series: 'supvisors_stream_up{job="supvisors", instance="a", identifier="c"}', values: '1 0 0 0'}
      - {series: 'supvisors_gossip_member_up{job="supvisors", instance="a", identifier="c"}', values: '1 0 0 0'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="SupvisorsStreamDown"}', value: 1}]}
  - name: a node that does not read
    interval: 1m
    input_series:
      - {series: 'supvisors_stream_lag_entries{job="supvisors", instance="a", identifier="b"}', values: '0 5000 1500 2000 0'}
      - {series: 'supvisors_stream_lag_entries{job="supvisors", instance="b", identifier="a"}', values: '0 5000 0 5000 0'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="SupvisorsStreamLags"}', value: 1}]}
      - {expr: *firing, eval_time: 4m, exp_samples: []}
  - name: a host that is too busy
    interval: 1m
    input_series:
      - {series: 'supvisors_gossip_health_score{job="supvisors", instance="a"}', values: '0 3x10'}
      - {series: 'supvisors_gossip_health_score{job="supvisors", instance="b"}', values: '1x10'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="SupvisorsGossipIsLate"}', value: 1}]}
  - name: listeners that are too slow
    interval: 1m
    input_series:
      - {series: 'supvisors_listener_dropped_events_total{job="supvisors", instance="a", pool="l"}', values: '0 0 7x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="SupvisorsListenerOverflow"}', value: 1}]}
      - {expr: *firing, eval_time: 9m, exp_samples: []}
  - name: a full disk, as a log sees it
    interval: 1m
    input_series:
      - {series: 'supvisors_process_log_failures_total{job="supvisors", instance="a", group="g", name="p", stream="stdout"}', values: '0 0 3x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="SupvisorsLogFailure"}', value: 1}]}
      - {expr: *firing, eval_time: 9m, exp_samples: []}
  - name: a full disk, as the host sees it
    interval: 1m
    input_series:
      - {series: 'supvisors_host_filesystem_ratio{job="supvisors", instance="a", mountpoint="/"}', values: '0.5 0.95x20'}
      - {series: 'supvisors_host_filesystem_ratio{job="supvisors", instance="a", mountpoint="/tmp"}', values: '0.5x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m, exp_samples: []}
      - {expr: *firing, eval_time: 11m, exp_samples: [{labels: '{alertname="SupvisorsDiskFull"}', value: 1}]}
  - name: a replica that runs but fails its check
    interval: 1m
    input_series:
      - {series: 'supvisors_replicas_unhealthy{job="supvisors", instance="a", application="shop", program="p"}', values: '0 1x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="SupvisorsReplicasUnhealthy"}', value: 1}]}
  - name: a job that fails, and then succeeds on another node
    interval: 1m
    input_series:
      - {series: 'supvisors_job_failed{job="supvisors", instance="a", application="shop", program="p"}', values: '0 1 0'}
      - {series: 'supvisors_process_info{job="supvisors", instance="a", group="shop", name="p_0", placement="replicas"}', values: '1x2'}
      - {series: 'supvisors_process_last_run_failed{job="supvisors", instance="a", group="shop", name="p_0"}', values: '0 1 1'}
      - {series: 'supvisors_process_next_run_time_seconds{job="supvisors", instance="a", group="shop", name="p_0"}', values: '9 9 9'}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m, exp_samples: []}
      - {expr: *firing, eval_time: 1m, exp_samples: [{labels: '{alertname="SupvisorsJobFailed"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a job without replicas that fails beside one with replicas, and is then stopped
    interval: 1m
    input_series:
      - {series: 'supvisors_job_failed{job="supvisors", instance="a", application="shop", program="other"}', values: '0x2'}
      - {series: 'supvisors_process_info{job="supvisors", instance="a", group="shop", name="p_0", placement="local"}', values: '1x2'}
      - {series: 'supvisors_process_last_run_failed{job="supvisors", instance="a", group="shop", name="p_0"}', values: '0 1 1'}
      - {series: 'supvisors_process_next_run_time_seconds{job="supvisors", instance="a", group="shop", name="p_0"}', values: '9 9 stale'}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m, exp_samples: []}
      - {expr: *firing, eval_time: 1m, exp_samples: [{labels: '{alertname="SupvisorsScheduledRunFailed"}', value: 1}]}
      - {expr: *firing, eval_time: 2m, exp_samples: []}
  - name: a daily job that does not succeed for more than a day, beside a weekly one
    interval: 4m
    input_series:
      - {series: 'supvisors_job_last_success_timestamp_seconds{job="supvisors", instance="a", application="shop", program="daily-report"}', values: '0x420 101040x5'}
      - {series: 'supvisors_job_last_success_timestamp_seconds{job="supvisors", instance="a", application="shop", program="weekly-report"}', values: '0x426'}
    promql_expr_test:
      - {expr: *firing, eval_time: 26h, exp_samples: []}
      - {expr: *firing, eval_time: 27h, exp_samples: [{labels: '{alertname="SupvisorsJobOverdue"}', value: 1}]}
      - {expr: *firing, eval_time: 28h10m, exp_samples: []}
  - name: a first deploy that is rolled back, and a second one later
    interval: 1m
    input_series:
      - {series: 'supvisors_rollout_state{job="supvisors", instance="a", kind="app", name="shop", state="back"}', values: '_ 1x70 0 1x5'}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m, exp_samples: []}
      - {expr: *firing, eval_time: 1m, exp_samples: [{labels: '{alertname="SupvisorsDeployFailed"}', value: 1}]}
      - {expr: *firing, eval_time: 59m, exp_samples: [{labels: '{alertname="SupvisorsDeployFailed"}', value: 1}]}
      - {expr: *firing, eval_time: 65m, exp_samples: []}
      - {expr: *firing, eval_time: 74m, exp_samples: [{labels: '{alertname="SupvisorsDeployFailed"}', value: 1}]}
  - name: a rollback that fails
    interval: 1m
    input_series:
      - {series: 'supvisors_rollout_state{job="supvisors", instance="a", kind="app", name="shop", state="failed"}', values: '0 1x90'}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m, exp_samples: []}
      - {expr: *firing, eval_time: 1m, exp_samples: [{labels: '{alertname="SupvisorsRollbackFailed"}', value: 1}]}
      - {expr: *firing, eval_time: 90m, exp_samples: [{labels: '{alertname="SupvisorsRollbackFailed"}', value: 1}]}
  - name: a deploy that does not end
    interval: 1m
    input_series:
      - {series: 'supvisors_rollout_state{job="supvisors", instance="a", kind="app", name="shop", state="running"}', values: '0 1x70'}
    promql_expr_test:
      - {expr: *firing, eval_time: 60m, exp_samples: []}
      - {expr: *firing, eval_time: 61m, exp_samples: [{labels: '{alertname="SupvisorsDeployStuck"}', value: 1}]}
  - name: a node that does not catch up
    interval: 1m
    input_series:
      - {series: 'supvisors_rollout_behind{job="supvisors", instance="a", kind="app", name="shop"}', values: '0 1x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 15m, exp_samples: []}
      - {expr: *firing, eval_time: 16m, exp_samples: [{labels: '{alertname="SupvisorsNodeBehind"}', value: 1}]}
  - name: the loss of one voter of three, and then of another
    interval: 1m
    input_series:
      - {series: 'supvisors_spare_voters{job="supvisors", instance="a"}', values: '1 0 0 -1 -1 1'}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m, exp_samples: []}
      - {expr: *firing, eval_time: 4m, exp_samples: [{labels: '{alertname="SupvisorsNoMajority"}', value: 1}]}
      - {expr: *firing, eval_time: 5m, exp_samples: []}
  - name: one problem that two nodes report
    interval: 1m
    input_series:
      - {series: 'supvisors_problems_open{job="supvisors", instance="a", check="disk", severity="error"}', values: '1x3 stale'}
      - {series: 'supvisors_problems_open{job="supvisors", instance="b", check="disk", severity="error"}', values: '1x3 stale'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="SupvisorsProblem"}', value: 1}]}
      - {expr: *firing, eval_time: 5m, exp_samples: []}
  - name: a token that two nodes know expires soon
    interval: 1m
    input_series:
      - {series: 'supvisors_credential_expiring{job="supvisors", instance="a", kind="token", credential="ci"}', values: '0 1x10'}
      - {series: 'supvisors_credential_expiring{job="supvisors", instance="b", kind="token", credential="ci"}', values: '0 1x10'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="SupvisorsCredentialExpires"}', value: 1}]}
