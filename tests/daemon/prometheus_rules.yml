# SPDX-License-Identifier: Apache-2.0
# For `promtool test rules`: when each alert of conf/monitoring/holdfast.rules.yml fires, and when it does not. The series are those of
# /metrics; prometheus.sh checks that a daemon has them. What takes days is in prometheus_days.yml.
rule_files: [../../conf/monitoring/holdfast.rules.yml]
evaluation_interval: 15s
tests:
  - name: all is well
    interval: 15s
    input_series:
      - {series: 'up{job="holdfast",instance="a"}', values: '1x80'}
      - {series: 'holdfast_start_time_seconds{instance="a"}', values: '5x80'}
      - {series: 'holdfast_portal_listening{instance="a",portal="p",address="x"}', values: '1x80'}
      - {series: 'holdfast_lun_state{instance="a",lun="csv",state="ready",severity="none"}', values: '1x80'}
      - {series: 'holdfast_lun_oldest_command_seconds{instance="a",lun="csv"}', values: '2x80'}
      - {series: 'holdfast_lun_failed_ios_total{instance="a",lun="csv",op="read"}', values: '7x80'}
      - {series: 'holdfast_lun_space_free_bytes{instance="a",lun="csv"}', values: '1000-1x80'}
      - {series: 'holdfast_lun_space_needed_bytes{instance="a",lun="csv"}', values: '10x80'}
      - {series: 'holdfast_lun_snapshot_after_pending{instance="a",lun="csv"}', values: '0x80'}
      - {series: 'holdfast_lun_snapshot_failed{instance="a",lun="csv"}', values: '0x80'}
      - {series: 'holdfast_lun_snapshot_overdue{instance="a",lun="csv"}', values: '0x80'}
      - {series: 'holdfast_lun_snapshot_history_lost{instance="a",lun="csv"}', values: '0x80'}
      - {series: 'holdfast_lun_snapshot_below_reserve{instance="a",lun="csv"}', values: '0x80'}
      - {series: 'holdfast_host_paths{instance="a",initiator="i",target="t"}', values: '1x80'}
      - {series: 'holdfast_host_paths{instance="a",initiator="j",target="t"}', values: '2x80'}
      - {series: 'holdfast_lun_info{instance="a",lun="csv",type="data"}', values: '1x80'}
      - {series: 'holdfast_lun_info{instance="a",lun="quorum",type="witness"}', values: '1x80'}
      # Data disks may be slow.
      - {series: 'holdfast_lun_latency_seconds_bucket{instance="a",lun="csv",op="read",le="0.5"}', values: '0x80'}
      - {series: 'holdfast_lun_latency_seconds_bucket{instance="a",lun="csv",op="read",le="4"}', values: '0+10x80'}
      - {series: 'holdfast_lun_latency_seconds_bucket{instance="a",lun="csv",op="read",le="+Inf"}', values: '0+10x80'}
      - {series: 'holdfast_lun_latency_seconds_bucket{instance="a",lun="quorum",op="read",le="0.5"}', values: '0+10x80'}
      - {series: 'holdfast_lun_latency_seconds_bucket{instance="a",lun="quorum",op="read",le="4"}', values: '0+10x80'}
      - {series: 'holdfast_lun_latency_seconds_bucket{instance="a",lun="quorum",op="read",le="+Inf"}', values: '0+10x80'}
      - {series: 'holdfast_refused_logins_total{instance="a",reason="forbidden"}', values: '3x80'}
      - {series: 'holdfast_gateway_state{instance="a",gateway="gw1",state="joined"}', values: '1x80'}
      - {series: 'holdfast_gateways{instance="a",state="alive"}', values: '2x80'}
      - {series: 'holdfast_gateways{instance="a",state="maintenance"}', values: '1x80'}
      - {series: 'holdfast_gateways{instance="a",state="dead"}', values: '0x80'}
      - {series: 'holdfast_unserved_luns{instance="a"}', values: '0x80'}
      - {series: 'holdfast_let_go_luns{instance="a"}', values: '0x80'}
      - {series: 'holdfast_takeover_failing_luns{instance="a"}', values: '0x10 3x4 0x64'}
    promql_expr_test:
      - {expr: 'ALERTS', eval_time: 20m}

  - name: the server is gone, then comes and goes
    interval: 15s
    input_series:
      - {series: 'up{job="holdfast",instance="a"}', values: '1x4 0x20'}
      - {series: 'up{job="node",instance="a"}', values: '0x24'}
      - {series: 'holdfast_start_time_seconds{instance="a"}', values: '5 5 6 6 7 7 8 8 8 8 8 8'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 1m}
      - expr: 'ALERTS{alertname="HoldfastDown",alertstate="firing"}'
        eval_time: 3m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastDown",alertstate="firing",severity="critical",job="holdfast",instance="a"}', value: 1}
      - expr: 'ALERTS{alertname="HoldfastRestarts",alertstate="firing"}'
        eval_time: 3m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastRestarts",alertstate="firing",severity="critical",instance="a"}', value: 1}

  - name: LUNs and portals
    interval: 15s
    input_series:
      - {series: 'holdfast_portal_listening{instance="a",portal="p",address="x"}', values: '0x40'}
      - {series: 'holdfast_lun_state{instance="a",lun="csv",state="failed",severity="critical"}', values: '1x40'}
      - {series: 'holdfast_lun_state{instance="a",lun="old",state="moved",severity="warning"}', values: '1x40'}
      - {series: 'holdfast_lun_oldest_command_seconds{instance="a",lun="csv"}', values: '0+15x40'}
      - {series: 'holdfast_lun_failed_ios_total{instance="a",lun="csv",op="read"}', values: '0x36 1x4'}
      - {series: 'holdfast_lun_failed_ios_total{instance="a",lun="csv",op="write"}', values: '0x40'}
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastPortalDown",alertstate="firing",severity="critical",instance="a",portal="p",address="x"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastLunFailed",alertstate="firing",severity="critical",instance="a",lun="csv",state="failed"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastLunWarning",alertstate="firing",severity="warning",instance="a",lun="old",state="moved"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastCommandsHang",alertstate="firing",severity="critical",instance="a",lun="csv"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastIoErrors",alertstate="firing",severity="critical",instance="a",lun="csv"}', value: 1}

  # Another gateway takes the disks of a dead one within seconds: no alert for that. What keeps a gateway out may change.
  - name: several gateways
    interval: 15s
    input_series:
      - {series: 'holdfast_gateway_state{instance="a",gateway="gw1",state="joined"}', values: '1x4 _x16'}
      - {series: 'holdfast_gateway_state{instance="a",gateway="gw1",state="waiting"}', values: '_x4 1 _x15'}
      - {series: 'holdfast_gateway_state{instance="a",gateway="gw1",state="cut_off"}', values: '_x5 1x14'}
      - {series: 'holdfast_gateways{instance="b",state="dead"}', values: '0x4 1x15'}
      - {series: 'holdfast_unserved_luns{instance="b"}', values: '0x4 3 0x4 2x10'}
      - {series: 'holdfast_let_go_luns{instance="c"}', values: '0x5 2x14'}
      - {series: 'holdfast_takeover_failing_luns{instance="c"}', values: '0 2x19'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 75s}
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 4m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastGatewayAlone",alertstate="firing",severity="critical",instance="a",gateway="gw1"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastGatewayDead",alertstate="firing",severity="warning",instance="b",state="dead"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastGatewayReach",alertstate="firing",severity="warning",instance="c"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastTakeoverFailing",alertstate="firing",severity="critical",instance="c"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastLunUnserved",alertstate="firing",severity="critical",instance="b"}', value: 1}

  # A retry that succeeds at once, or space that retention frees, raises no alert.
  - name: snapshots
    interval: 15s
    input_series:
      - {series: 'holdfast_lun_snapshot_after_pending{instance="a",lun="csv"}', values: '1x2 0x17 1x19 0x9'}
      - {series: 'holdfast_lun_snapshot_failed{instance="a",lun="csv"}', values: '1x2 0x17 1x19 0x9'}
      - {series: 'holdfast_lun_snapshot_overdue{instance="a",lun="csv"}', values: '0x9 1x30 0x9'}
      - {series: 'holdfast_lun_snapshot_history_lost{instance="a",lun="csv"}', values: '0x9 1x30 0x9'}
      - {series: 'holdfast_lun_snapshot_below_reserve{instance="a",lun="sql"}', values: '1x8 0 1x30 0x9'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 30s}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 4m}
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 9m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastSnapshotAfterPending",alertstate="firing",severity="warning",instance="a",lun="csv"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastSnapshotFailed",alertstate="firing",severity="warning",instance="a",lun="csv"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastSnapshotOverdue",alertstate="firing",severity="warning",instance="a",lun="csv"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastSnapshotHistoryLost",alertstate="firing",severity="warning",instance="a",lun="csv"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastSnapshotSpace",alertstate="firing",severity="warning",instance="a",lun="sql"}', value: 1}
      - {expr: 'ALERTS', eval_time: 11m}

  - name: backups
    interval: 1m
    input_series:
      - {series: 'holdfast_backup_failed{instance="a",backup="nas"}', values: '1x7 0x32 1x30 0x9'}
      - {series: 'holdfast_backup_overdue{instance="a",backup="usb"}', values: '1x70 0x9'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 7m}
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 65m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastBackupFailed",alertstate="firing",severity="warning",instance="a",backup="nas"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastBackupOverdue",alertstate="firing",severity="warning",instance="a",backup="usb"}', value: 1}
      - {expr: 'ALERTS', eval_time: 75m}

  - name: a replica
    interval: 15s
    input_series:
      - {series: 'holdfast_replica_in_sync{instance="a",device="/dev/drbd0"}', values: '1x4 0x20 1x9'}
      - {series: 'holdfast_replica_in_sync{instance="a",device="/dev/drbd1"}', values: '1x8 0x4 1x20'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 3m}
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 4m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastReplicaDegraded",alertstate="firing",severity="warning",instance="a",device="/dev/drbd0"}', value: 1}
      - {expr: 'ALERTS', eval_time: 7m}

  - name: the configuration file
    interval: 1m
    input_series:
      - {series: 'holdfast_config_applied{instance="a"}', values: '1 0x17 1x9'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 15m}
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 17m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastConfigNotApplied",alertstate="firing",severity="warning",instance="a"}', value: 1}
      - {expr: 'ALERTS', eval_time: 21m}

  - name: the witness, and logins
    interval: 15s
    input_series:
      - {series: 'holdfast_lun_info{instance="a",lun="quorum",type="witness"}', values: '1x80'}
      - {series: 'holdfast_lun_latency_seconds_bucket{instance="a",lun="quorum",op="read",le="0.5"}', values: '0+9x80'}
      - {series: 'holdfast_lun_latency_seconds_bucket{instance="a",lun="quorum",op="read",le="4"}', values: '0+10x80'}
      - {series: 'holdfast_lun_latency_seconds_bucket{instance="a",lun="quorum",op="read",le="+Inf"}', values: '0+10x80'}
      - {series: 'holdfast_witness_warning{instance="a",lun="quorum",warning="slow"}', values: '1x80'}
      - {series: 'holdfast_refused_logins_total{instance="a",reason="forbidden"}', values: '0x60 2x20'}
      - {series: 'holdfast_refused_logins_total{instance="a",reason="limit"}', values: '0x80'}
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 17m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastWitnessSlow",alertstate="firing",severity="critical",instance="a",lun="quorum"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastWitnessWarning",alertstate="firing",severity="warning",instance="a",lun="quorum",warning="slow"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastLoginsRefused",alertstate="firing",severity="warning",instance="a",reason="forbidden"}', value: 1}
