# promtool test rules tests/watch/alerts.yml: each alert fires when it should, and not before.
rule_files: [../../ini/watch/alerts.yml]
evaluation_interval: 1m

tests:
  - name: a healthy cluster wakes nobody
    interval: 10s
    input_series:
      - {series: 'up{job="drover",instance="a"}', values: '1x1000'}
      - {series: 'drover_raft_is_leader{job="drover",instance="a",group="meta"}', values: '1x1000'}
      - {series: 'drover_raft_is_leader{job="drover",instance="b",group="meta"}', values: '0x1000'}
      - {series: 'drover_raft_term{job="drover",instance="a",group="meta"}', values: '7x1000'}
      - {series: 'drover_peer_up{job="drover",instance="a",peer="2"}', values: '1x1000'}
      - {series: 'drover_problems{job="drover",instance="a",kind="disk_full",grade="stops"}', values: '0x1000'}
      - {series: 'drover_problems{job="drover",instance="a",kind="clock",grade="warns"}', values: '0x1000'}
      - {series: 'drover_problems{job="drover",instance="a",kind="version",grade="note"}', values: '1x1000'}
      - {series: 'drover_raft_lag_seconds{job="drover",instance="b",group="meta"}', values: '0.01x1000'}
      - {series: 'drover_disk_free_bytes{job="drover",instance="a"}', values: '5e9x1000'}
      - {series: 'drover_disk_size_bytes{job="drover",instance="a"}', values: '1e10x1000'}
      - {series: 'drover_log_sync_p99_seconds{job="drover",instance="a"}', values: '0.01x1000'}
      - {series: 'drover_process_paused_seconds_total{job="drover",instance="a"}', values: '3x1000'}
      - {series: 'drover_certificate_expiry_timestamp_seconds{job="drover",instance="a",certificate="node"}', values: '3e7x1000'}
      - {series: 'drover_http_requests_total{job="drover",instance="a",status="2xx"}', values: '0+100x1000'}
      - {series: 'drover_http_requests_total{job="drover",instance="a",status="5xx"}', values: '0+1x1000'}
      - {series: 'drover_slow_statements_total{job="drover",instance="a"}', values: '4x1000'}
      - {series: 'drover_build_info{job="drover",instance="a",version="1"}', values: '1x1000'}
      - {series: 'drover_build_info{job="drover",instance="b",version="1"}', values: '1x1000'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 30m}

  - name: a leader is lost, and an agent with it
    interval: 10s
    input_series:
      - {series: 'up{job="drover",instance="a"}', values: '1x6 0x100'}
      - {series: 'drover_raft_is_leader{job="drover",instance="a",group="shard-1"}', values: '1x6 _x100'}
      - {series: 'drover_raft_is_leader{job="drover",instance="b",group="shard-1"}', values: '0x100'}
      - {series: 'drover_peer_up{job="drover",instance="b",peer="1"}', values: '1x6 0x100'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 1m}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="DroverNoLeader", severity="critical"}', value: 1}
          - {labels: '{alertname="DroverNodeDown", severity="critical"}', value: 1}
          - {labels: '{alertname="DroverMemberSilent", severity="critical"}', value: 1}
    alert_rule_test:
      - alertname: DroverNoLeader
        eval_time: 10m
        exp_alerts:
          - exp_labels: {job: drover, group: shard-1, severity: critical}
            exp_annotations:
              summary: No leader for shard-1
              description: >-
                Writes to this group block and then fail. A majority of the voters is required: too few
                are running, or they cannot reach each other.
              command: drover status; drover logs --events --since 15m

  - name: comparisons find a difference, and then stop
    interval: 1m
    input_series:
      - {series: 'drover_comparison_interval_seconds{job="drover",instance="a"}', values: '3600x700 0x100'}
      - {series: 'drover_comparison_timestamp_seconds{job="drover",instance="a"}', values: '0+60x300 18000x500'}
      - {series: 'drover_comparison_diverged_nodes{job="drover",instance="a"}', values: '0x60 1x60 0x680'}
      - {series: 'drover_problems{job="drover",instance="a",kind="diverged",grade="stops"}', values: '0x60 1x60 0x680'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples: [{labels: '{alertname="DroverDataDiverged"}', value: 1}]
      - {expr: ALERTS, eval_time: 6h}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11h
        exp_samples: [{labels: '{alertname="DroverComparisonOverdue"}', value: 1}]
      - {expr: ALERTS, eval_time: 13h} # turned off

  - name: the backup is turned off, and offline writes conflict
    interval: 1m
    input_series:
      - {series: 'drover_backup_off{job="drover",instance="a"}', values: '0x10 1x10'}
      - {series: 'drover_problems{job="drover",instance="a",kind="conflicts",grade="note"}', values: '0x10 1x10'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="DroverBackupOff"}', value: 1}
          - {labels: '{alertname="DroverNeedsAttention"}', value: 1}

  - name: a disk fills up, and is full
    interval: 1m
    input_series:
      - {series: 'drover_disk_free_bytes{job="drover",instance="a"}', values: '9e9-1e7x900'}
      - {series: 'drover_disk_size_bytes{job="drover",instance="a"}', values: '1e10x900'}
      - {series: 'drover_disk_free_bytes{job="drover",instance="b"}', values: '9e8x900'}
      - {series: 'drover_disk_size_bytes{job="drover",instance="b"}', values: '1e10x900'}
      - {series: 'drover_problems{job="drover",instance="b",kind="disk_full",grade="stops"}', values: '0x60 1x900'}
      - {series: 'drover_problems{job="drover",instance="b",kind="disk_nearly_full",grade="warns"}', values: '1x60 0x900'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="DroverDiskNearlyFull", instance="b"}', value: 1}
          - {labels: '{alertname="DroverDiskFillsUp", instance="a"}', value: 1}
          - {labels: '{alertname="DroverDiskFillsUp", instance="b"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="DroverDiskFillsUp", instance="a"}', value: 1}
          - {labels: '{alertname="DroverDiskFillsUp", instance="b"}', value: 1}
          - {labels: '{alertname="DroverDiskFull", instance="b"}', value: 1}

  - name: a backup that works for ten minutes, then fails in every way
    interval: 1m
    input_series:
      - {series: 'drover_backup_lag_seconds{job="drover",instance="a"}', values: '5x10 5+60x30'}
      - {series: 'drover_backup_max_lag_seconds{job="drover",instance="a"}', values: '10x40'}
      - {series: 'drover_backup_verify_failed{job="drover",instance="a"}', values: '0x10 1x30'}
      - {series: 'drover_backup_missing_chunks{job="drover",instance="a"}', values: '0x40'}
      - {series: 'drover_backup_base_age_seconds{job="drover",instance="a"}', values: '90000x10 200000x30'}
      - {series: 'drover_backup_base_interval_seconds{job="drover",instance="a"}', values: '86400x40'}
      - {series: 'drover_backup_verified_age_seconds{job="drover",instance="a"}', values: '1e6x10 3e6x30'}
      - {series: 'drover_problems{job="drover",instance="a",kind="backup_gap",grade="note"}', values: '0x10 1x30'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="DroverBackupLate", severity="critical"}', value: 1}
          - {labels: '{alertname="DroverBackupDamaged", severity="critical"}', value: 1}
          - {labels: '{alertname="DroverBackupBaseOld", severity="warning"}', value: 1}
          - {labels: '{alertname="DroverBackupUnverified", severity="warning"}', value: 1}
          - {labels: '{alertname="DroverBackupGap", severity="warning"}', value: 1}

  - name: everything that only warns, and a node that is stopped by a problem
    interval: 1m
    input_series:
      - {series: 'drover_problems{job="drover",instance="a",kind="behind",grade="stops"}', values: '1x2000'}
      - {series: 'drover_problems{job="drover",instance="a",kind="clock",grade="warns"}', values: '1x2000'}
      - {series: 'drover_raft_lag_seconds{job="drover",instance="a",group="meta"}', values: '30x2000'}
      - {series: 'drover_log_sync_p99_seconds{job="drover",instance="a"}', values: '0.5x2000'}
      - {series: 'drover_raft_term{job="drover",instance="a",group="meta"}', values: '1+1x2000'}
      - {series: 'drover_process_paused_seconds_total{job="drover",instance="a"}', values: '0+2x2000'}
      - {series: 'drover_certificate_expiry_timestamp_seconds{job="drover",instance="a",certificate="node"}', values: '1e6x2000'}
      - {series: 'drover_http_requests_total{job="drover",instance="a",status="2xx"}', values: '0+90x2000'}
      - {series: 'drover_http_requests_total{job="drover",instance="a",status="5xx"}', values: '0+10x2000'}
      - {series: 'drover_slow_statements_total{job="drover",instance="a"}', values: '0+5x2000'}
      - {series: 'drover_build_info{job="drover",instance="a",version="1"}', values: '1x2000'}
      - {series: 'drover_build_info{job="drover",instance="b",version="2"}', values: '1x2000'}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples:
          - {labels: '{alertname="DroverNodeStopped", severity="critical"}', value: 1}
          - {labels: '{alertname="DroverNodeUnwell", severity="warning"}', value: 1}
          - {labels: '{alertname="DroverBehind", severity="warning"}', value: 1}
          - {labels: '{alertname="DroverDiskSlow", severity="warning"}', value: 1}
          - {labels: '{alertname="DroverElections", severity="warning"}', value: 1}
          - {labels: '{alertname="DroverPaused", severity="warning"}', value: 1}
          - {labels: '{alertname="DroverCertificateEnds", severity="warning"}', value: 1}
          - {labels: '{alertname="DroverRequestsFail", severity="warning"}', value: 1}
          - {labels: '{alertname="DroverSlowStatements", severity="warning"}', value: 1}
          - {labels: '{alertname="DroverVersionsDiffer", severity="warning"}', value: 1}

  - name: proxies
    interval: 1m
    input_series:
      - {series: 'up{job="drover-proxy",instance="a"}', values: '0x200'}
      - {series: 'drover_proxy_usable_nodes{job="drover-proxy",instance="b"}', values: '0x200'}
      - {series: 'drover_proxy_usable_nodes{job="drover-proxy",instance="c"}', values: '1x200'}
      - {series: 'drover_proxy_certificate_expiry_timestamp_seconds{job="drover-proxy",instance="b"}', values: '1e6x200'}
      - {series: 'drover_proxy_certificate_expiry_timestamp_seconds{job="drover-proxy",instance="c"}', values: '1e7x200'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="DroverProxyDown"}', value: 2}
          - {labels: '{alertname="DroverProxyCertificateEnds"}', value: 1}
