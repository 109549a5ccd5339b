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
      - {series: 'holdfast_lun_oldest_command_seconds{instance="a",lun="csv"}', values: '2x80'}
      - {series: 'holdfast_lun_failed_ios_total{instance="a",lun="csv",op="read"}', values: '7x80'}
      - {series: 'holdfast_lun_space_free_bytes{instance="a",lun="csv"}', values: '1000-1x80'}
      - {series: 'holdfast_lun_space_needed_bytes{instance="a",lun="csv"}', values: '10x80'}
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

  - name: stalled and failed I/O
    interval: 15s
    input_series:
      - {series: 'holdfast_lun_oldest_command_seconds{instance="a",lun="csv"}', values: '0+15x40'}
      - {series: 'holdfast_lun_failed_ios_total{instance="a",lun="csv",op="read"}', values: '0x36 1x4'}
      - {series: 'holdfast_lun_failed_ios_total{instance="a",lun="csv",op="write"}', values: '0x40'}
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastCommandsHang",alertstate="firing",severity="critical",instance="a",lun="csv"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastIoErrors",alertstate="firing",severity="critical",instance="a",lun="csv"}', value: 1}

  - name: problems that last, unless they are acknowledged
    interval: 15s
    input_series:
      - {series: 'holdfast_problem{kind="state_dir_deleted",severity="critical"}', values: '1x8 0x32'}
      - {series: 'holdfast_problem{kind="lun_offline",subject="old",severity="warning"}', values: '1x40'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 0s}
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastProblem",alertstate="firing",severity="critical",kind="state_dir_deleted"}', value: 1}
      - expr: 'ALERTS'
        eval_time: 6m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastProblem",alertstate="firing",severity="warning",kind="lun_offline",subject="old"}', value: 1}

  - name: the witness, and logins
    interval: 15s
    input_series:
      - {series: 'holdfast_lun_info{instance="a",lun="quorum",type="witness"}', values: '1x80'}
      - {series: 'holdfast_lun_latency_seconds_bucket{instance="a",lun="quorum",op="read",le="0.5"}', values: '0+9x80'}
      - {series: 'holdfast_lun_latency_seconds_bucket{instance="a",lun="quorum",op="read",le="4"}', values: '0+10x80'}
      - {series: 'holdfast_lun_latency_seconds_bucket{instance="a",lun="quorum",op="read",le="+Inf"}', values: '0+10x80'}
      - {series: 'holdfast_refused_logins_total{instance="a",reason="forbidden"}', values: '0x60 2x20'}
      - {series: 'holdfast_refused_logins_total{instance="a",reason="limit"}', values: '0x80'}
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 17m
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastWitnessSlow",alertstate="firing",severity="critical",instance="a",lun="quorum"}', value: 1}
          - {labels: 'ALERTS{alertname="HoldfastLoginsRefused",alertstate="firing",severity="warning",instance="a",reason="forbidden"}', value: 1}
