# SPDX-License-Identifier: Apache-2.0
# As prometheus_rules.yml, for alerts that look at hours and days.
rule_files: [../../conf/monitoring/holdfast.rules.yml]
evaluation_interval: 30m
tests:
  - name: space runs out
    interval: 30m
    input_series:
      # Full in a day; in a month; soon, but the disk has all it needs.
      - {series: 'holdfast_lun_space_free_bytes{instance="a",lun="day"}', values: '288000-6000x40'}
      - {series: 'holdfast_lun_space_needed_bytes{instance="a",lun="day"}', values: '1000000x40'}
      - {series: 'holdfast_lun_space_free_bytes{instance="a",lun="month"}', values: '288000-200x40'}
      - {series: 'holdfast_lun_space_needed_bytes{instance="a",lun="month"}', values: '1000000x40'}
      - {series: 'holdfast_lun_space_free_bytes{instance="a",lun="enough"}', values: '288000-6000x40'}
      - {series: 'holdfast_lun_space_needed_bytes{instance="a",lun="enough"}', values: '10x40'}
    promql_expr_test:
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 7h
        exp_samples:
          - {labels: 'ALERTS{alertname="HoldfastSpaceRunsOut",alertstate="firing",severity="warning",instance="a",lun="day"}', value: 1}
