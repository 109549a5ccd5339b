# SPDX-License-Identifier: Apache-2.0
# Alert rules for Prometheus. They expect a scrape job with the name "holdfast"; docs/monitoring.md tells how to use them.
#
# severity: critical: hosts miss something, or will lose data; warning: look at it by day.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastDown
        expr: up{job="holdfast"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: no answer from the storage server"
          description: >-
            Either the daemon is down, so that no host can use its LUNs, or only its HTTP server is unreachable.
            On the server: systemctl status holdfast; journalctl -u holdfast.

      - alert: HoldfastRestarts
        expr: changes(holdfast_start_time_seconds[15m]) > 2
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the daemon keeps restarting"
          description: "The log says why: journalctl -u holdfast."

      - alert: HoldfastPortalDown
        expr: holdfast_portal_listening == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: hosts cannot connect to {{ $labels.address }}"
          description: "'holdfast status' says why the portal {{ $labels.portal }} does not listen."

      - alert: HoldfastLunFailed
        expr: holdfast_lun_state{severity="critical"} == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: LUN {{ $labels.lun }} is {{ $labels.state }}"
          description: "'holdfast status' says what this means for hosts, and what to do."

      - alert: HoldfastLunWarning
        expr: holdfast_lun_state{severity="warning"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: LUN {{ $labels.lun }} is {{ $labels.state }}"
          description: "'holdfast status' says what this means, and what to do."

      - alert: HoldfastCommandsHang
        expr: holdfast_lun_oldest_command_seconds > 20
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: I/O on LUN {{ $labels.lun }} is stalled"
          description: >-
            A command has been outstanding for {{ $value | humanizeDuration }}. Hosts time out after 30 to 60 seconds.
            Look for disk errors in the kernel's log.

      - alert: HoldfastIoErrors
        expr: sum without (op) (increase(holdfast_lun_failed_ios_total[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the disk of LUN {{ $labels.lun }} has errors"
          description: "Hosts got errors for reads or writes. The log lists them: journalctl -u holdfast -g io_failed."

      - alert: HoldfastSpaceRunsOut
        expr: >-
          holdfast_lun_space_free_bytes < holdfast_lun_space_needed_bytes
          and predict_linear(holdfast_lun_space_free_bytes[6h], 3 * 86400) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the file system of LUN {{ $labels.lun }} will be full within three days"
          description: >-
            {{ $value | humanize1024 }}B are free. At the rate of the last six hours, writes will fail within three
            days. Free space in the file system, or enlarge it.

      - alert: HoldfastBackupFailed
        expr: holdfast_backup_failed == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the backup job {{ $labels.backup }} has failed"
          description: "'holdfast backup list' says why."

      - alert: HoldfastBackupOverdue
        expr: holdfast_backup_overdue == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the backup job {{ $labels.backup }} has no recent version"
          description: "'holdfast backup list' shows its newest one, and 'holdfast job list' the progress of a run."

      - alert: HoldfastSnapshotAfterPending
        expr: holdfast_lun_snapshot_after_pending == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: guests on LUN {{ $labels.lun }} may still be frozen"
          description: "The 'after' command of a snapshot is repeated until it succeeds. 'holdfast status' shows its error."

      - alert: HoldfastSnapshotFailed
        expr: holdfast_lun_snapshot_failed == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a snapshot of LUN {{ $labels.lun }} has failed"
          description: "'holdfast snapshot list {{ $labels.lun }}' says why. The next successful snapshot ends this alert."

      - alert: HoldfastSnapshotOverdue
        expr: holdfast_lun_snapshot_overdue == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: scheduled snapshots of LUN {{ $labels.lun }} are overdue"
          description: "None has succeeded for two intervals. The log says why: journalctl -u holdfast -g snapshot."

      - alert: HoldfastSnapshotSpace
        expr: holdfast_lun_snapshot_below_reserve == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: there is no space for snapshots of LUN {{ $labels.lun }}"
          description: >-
            Free space is below snapshots.reserve, so new snapshots are refused and the oldest scheduled ones may be deleted. Delete
            other snapshots, or enlarge the file system.

      - alert: HoldfastSnapshotHistoryLost
        expr: holdfast_lun_snapshot_history_lost == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: scheduled snapshots of LUN {{ $labels.lun }} were deleted for lack of space"
          description: "It has fewer than snapshots.keep. Free space, enlarge the file system, or lower that key."

      # As many paths as usual in the last three days: a host that never had two is not meant.
      - alert: HoldfastOnePathLeft
        expr: holdfast_host_paths == 1 and quantile_over_time(0.5, holdfast_host_paths[3d]) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.initiator }} has only one path left"
          description: >-
            It reaches {{ $labels.target }} through one portal only, and loses its LUNs if that path fails. Check the other
            network and the host's multipath configuration.

      - alert: HoldfastGatewayAlone
        expr: max without (state) (holdfast_gateway_state{state!="joined"}) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: gateway {{ $labels.gateway }} has not joined its cluster"
          description: >-
            It serves no shared LUNs and cannot take over any. 'holdfast cluster status' there says why; 'ceph -s' says
            whether Ceph is healthy.

      - alert: HoldfastGatewayDead
        expr: holdfast_gateways{state="dead"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} of the gateways are dead"
          description: >-
            'holdfast cluster status' says which, and since when. Other gateways serve its LUNs. Restart it, or remove it permanently with
            'holdfast cluster forget'.

      - alert: HoldfastGatewayReach
        expr: holdfast_let_go_luns > 0
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach all Ceph OSDs"
          description: >-
            {{ $value }} of its LUNs have failed over to other gateways. Check the network between this server and each Ceph node: cables,
            switches, MTU.

      - alert: HoldfastTakeoverFailing
        expr: holdfast_takeover_failing_luns > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not take over {{ $value }} of the LUNs"
          description: >-
            Its takeover check fails, so these LUNs may have no failover. 'holdfast cluster status' says why. Stop no other gateway until
            that is corrected.

      - alert: HoldfastLunUnserved
        expr: holdfast_unserved_luns > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: no gateway serves {{ $value }} of the LUNs"
          description: "Their gateway is dead, or cannot open them. 'holdfast cluster status' says which, and what to do."

      - alert: HoldfastReplicaDegraded
        expr: holdfast_replica_in_sync == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the replica of {{ $labels.device }} is not in sync"
          description: "The other server cannot take over safely. 'holdfast status' says why, and what to do."

      - alert: HoldfastConfigNotApplied
        expr: holdfast_config_applied == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the configuration file is not the one in force"
          description: "The next start would fail, or serve something else. 'holdfast status' says why, and what to do."

      - alert: HoldfastWitnessSlow
        expr: >-
          histogram_quantile(0.99, sum without (op) (rate(holdfast_lun_latency_seconds_bucket[5m])))
          * on (instance, lun) group_left () holdfast_lun_info{type="witness"} > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the witness {{ $labels.lun }} has high latency"
          description: >-
            The 99th percentile of its latency is {{ $value | humanizeDuration }}. When a cluster waits too long for its quorum
            disk, it stops virtual machines. 'holdfast witness show' and 'holdfast witness explain' say more.

      - alert: HoldfastWitnessWarning
        expr: holdfast_witness_warning == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: witness {{ $labels.lun }}: {{ $labels.warning }}"
          description: "'holdfast witness show {{ $labels.lun }}' says what this means, and what to do."

      - alert: HoldfastLoginsRefused
        expr: increase(holdfast_refused_logins_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: logins are refused ({{ $labels.reason }})"
          description: "The log says which host, and why: journalctl -u holdfast -g login_refused."
