# Prometheus alert rules for drover; see drover-monitoring(7). In prometheus.yml:
#
#   rule_files: [/usr/local/share/drover/watch/alerts.yml]
#   scrape_configs:
#     - job_name: drover          # the rules require this name
#       static_configs:
#         - targets: ['10.0.0.1:8001', '10.0.0.2:8001', '10.0.0.3:8001']
#     - job_name: drover-proxy    # if there are proxies
#       static_configs:
#         - targets: ['10.0.0.9:9306']
#
# Each alert has a summary, a description of its effect, and a command to run first, in the
# directory that contains cluster.ini.

groups:
  - name: drover
    rules:
      - alert: DroverNoLeader
        expr: max by (job, group) (drover_raft_is_leader{job="drover"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: No leader for {{ $labels.group }}
          description: >-
            Writes to this group block and then fail. A majority of the voters is required: too few
            are running, or they cannot reach each other.
          command: drover status; drover logs --events --since 15m

      - alert: DroverNodeDown
        expr: up{job="drover"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The agent at {{ $labels.instance }} is not responding
          description: >-
            Its process or host is down, or its HTTP listener is disabled. The cluster stays available
            while a majority of the voters is up.
          command: drover status; drover start NODE

      - alert: DroverMemberSilent
        expr: max by (job, peer) (drover_peer_up{job="drover"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No other node can reach node {{ $labels.peer }}
          description: >-
            It is down or partitioned from the others. If Prometheus can still scrape it, check the
            network between the nodes.
          command: drover member list; drover logs --events --since 15m

      - alert: DroverDiskFull
        expr: drover_problems{job="drover", kind="disk_full"} > 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is full
          description: >-
            The node rejects writes, hands over leadership and falls behind. It resumes automatically
            when space is freed.
          command: drover shell NODE -- df -h .

      - alert: DroverDiskNearlyFull
        expr: drover_problems{job="drover", kind="disk_nearly_full"} > 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is nearly full
          description: >-
            The node is using its reserve, and refuses writes that would enlarge a database. Reads,
            DELETE, DROP and TRUNCATE still work.
          command: drover status

      - alert: DroverDataDiverged
        expr: >-
          count by (job) (drover_databases_damaged{job="drover"} > 0)
          or max by (job) (drover_comparison_diverged_nodes{job="drover"}) > 0
        labels: {severity: critical}
        annotations:
          summary: The data of {{ $value }} nodes differs or is damaged
          description: >-
            These nodes have isolated their copies. drover status names them, the namespace and the
            remedy.
          command: drover status; drover verify

      - alert: DroverComparisonOverdue
        expr: >-
          time() - max by (job) (drover_comparison_timestamp_seconds{job="drover"})
          > 2 * (max by (job) (drover_comparison_interval_seconds{job="drover"}) > 0)
        for: 3h
        labels: {severity: warning}
        annotations:
          summary: The nodes' data has not been compared for two intervals
          description: >-
            Differences would go unnoticed. A member is down, lags, or runs an older release.
          command: drover status; drover verify

      - alert: DroverNodeStopped
        expr: sum by (job, instance, kind) (drover_problems{job="drover", grade="stops", kind!~"disk_full|diverged|damaged"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is unavailable: {{ $labels.kind }}"
          description: >-
            It does not count towards fault tolerance, and load balancers skip it. drover status shows
            the cause and what to do.
          command: drover status

      - alert: DroverNodeUnwell
        expr: sum by (job, instance, kind) (drover_problems{job="drover", grade="warns", kind!~"disk_nearly_full"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a problem: {{ $labels.kind }}"
          description: >-
            The node is serving, but the cluster is degraded. drover status shows the cause and what
            to do.
          command: drover status

      - alert: DroverNeedsAttention
        expr: >-
          max by (job, kind)
          (drover_problems{job="drover", kind=~"conflicts|scheduled_events|export_gap|alerts|backup_bucket|no_checksums"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The cluster needs attention: {{ $labels.kind }}"
          description: The nodes are healthy, but some work has failed. drover status shows what to do.
          command: drover status

      - alert: DroverBehind
        expr: >-
          max by (job, instance, group) (drover_raft_lag_seconds{job="drover"}) > 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value | humanizeDuration }} behind in {{ $labels.group }}"
          description: >-
            Reads on this node return stale data or wait. Its disk or network is too slow, or it
            cannot reach a leader.
          command: drover status --groups

      - alert: DroverDiskFillsUp
        expr: >-
          drover_disk_free_bytes{job="drover"} / drover_disk_size_bytes < 0.1
          or predict_linear(drover_disk_free_bytes{job="drover"}[6h], 86400) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} is filling up
          description: >-
            Less than 10% is free, or the disk will be full within a day at the current rate. A node
            with a full disk rejects writes.
          command: drover shell NODE -- du -sh . data/log

      - alert: DroverDiskSlow
        expr: drover_log_sync_p99_seconds{job="drover"} > 0.2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} is slow
          description: >-
            The 99th percentile of log syncs is {{ $value | humanizeDuration }}. Every write waits
            until a majority of the voters has synced it.
          command: drover shell NODE -- iostat -x 1 3

      - alert: DroverElections
        expr: max by (job, group) (changes(drover_raft_term{job="drover"}[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.group }} changes leader frequently"
          description: >-
            Each change blocks writes for about a second. The leaders are overloaded or being
            restarted, or their disks or the network are too slow.
          command: drover logs --events --since 30m

      - alert: DroverPaused
        expr: increase(drover_process_paused_seconds_total{job="drover"}[10m]) > 1
        labels: {severity: warning}
        annotations:
          summary: The agent at {{ $labels.instance }} could not run for {{ $value | humanizeDuration }}
          description: >-
            Its process was stopped, or its host was overloaded or suspended. A paused leader loses
            leadership.
          command: drover logs NODE --events --since 30m

      - alert: DroverCertificateEnds
        expr: (drover_certificate_expiry_timestamp_seconds{job="drover"} - time()) / 86400 < 30
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: >-
            The {{ $labels.certificate }} certificate at {{ $labels.instance }} expires in {{ $value | printf "%.0f" }} days
          description: >-
            Connections to the node will then fail. Nodes renew their certificates 30 days before
            expiry if one of them has the CA key; this node could not. The https and mysql
            certificates are the files http.crt and mysql.crt beside agent.ini.
          command: drover cert list; drover cert renew all

      - alert: DroverRequestsFail
        expr: >-
          sum by (job, instance) (rate(drover_http_requests_total{job="drover", status="5xx"}[5m]))
          / sum by (job, instance) (rate(drover_http_requests_total{job="drover"}[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the HTTP requests to {{ $labels.instance }} fail"
          description: >-
            They return a 5xx status: no leader, a timeout or no space. Requests to /health are
            included.
          command: drover status; drover logs NODE --level warn --since 15m

      - alert: DroverSlowStatements
        expr: increase(drover_slow_statements_total{job="drover"}[10m]) > 10
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} had {{ $value | printf \"%.0f\" }} slow statements in 10 minutes"
          description: >-
            They took longer than [limits] slow_ms in agent.ini. The log has the text of each.
          command: drover logs NODE --grep 'a statement of' --since 15m

      - alert: DroverBackupLate
        expr: >-
          min by (job) (drover_backup_lag_seconds{job="drover"} - drover_backup_max_lag_seconds{job="drover"})
          > 300
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The backup is {{ $value | humanizeDuration }} late
          description: Writes of that time would be lost with the cluster.
          command: drover backup status

      - alert: DroverBackupOff
        expr: max by (job) (drover_backup_off{job="drover"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The continuous backup is off
          description: >-
            It was disabled, or not enabled after a restore. If the cluster needs none, run drover
            backup disable --permanent.
          command: drover backup status

      - alert: DroverBackupDamaged
        expr: >-
          min by (job) (drover_backup_verify_failed{job="drover"} + drover_backup_missing_chunks{job="drover"})
          > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The backup cannot restore everything
          description: It failed its verification, or lacks file contents.
          command: drover backup status

      - alert: DroverBackupBaseOld
        expr: >-
          min by (job) (drover_backup_base_age_seconds{job="drover"}
          - 2 * drover_backup_base_interval_seconds{job="drover"})
          > 3600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The newest base copy is overdue
          description: Restores become slower, and old objects do not expire.
          command: drover backup status

      - alert: DroverBackupUnverified
        expr: >-
          min by (job) (drover_backup_verified_age_seconds{job="drover"})
          > 31 * 86400
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The backup has not been verified for {{ $value | humanizeDuration }}
          description: Verify it with your saved copy of the key.
          command: drover backup verify URL

      - alert: DroverBackupGap
        expr: >-
          max by (job) (drover_problems{job="drover", kind="backup_gap"})
          > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The backup has a gap
          description: A period that ended within the last day cannot be restored.
          command: drover backup list URL

      - alert: DroverVersionsDiffer
        expr: count by (job) (count by (job, version) (drover_build_info{job="drover"})) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: The nodes run {{ $value }} versions of drover
          description: >-
            This is normal during an upgrade, but the upgrade seems to have stalled. New features stay
            disabled until all nodes support them.
          command: drover status; drover upgrade --rolling all

      - alert: DroverProxyDown
        expr: up{job="drover-proxy"} == 0 or drover_proxy_usable_nodes{job="drover-proxy"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The proxy at {{ $labels.instance }} is not responding, or has no usable node
          description: Its applications cannot reach the database. Its log has the state of each node.
          command: drover status

      - alert: DroverProxyCertificateEnds
        expr: (drover_proxy_certificate_expiry_timestamp_seconds{job="drover-proxy"} - time()) / 86400 < 30
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The certificate of the proxy at {{ $labels.instance }} expires in {{ $value | printf "%.0f" }} days
          description: The proxy could not renew its own certificate, or the one for its clients must be replaced.
          command: drover status; drover cert renew NAME
