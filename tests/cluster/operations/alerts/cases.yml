# Cases for `promtool test rules`. Each gives a sample a minute, and names all the alerts that fire
# after half an hour.
rule_files: [../../../../docker/monitoring/prometheus/alerts.yml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster, with misses, conflicts and a few timeouts
    interval: 1m
    input_series:
      - series: up{job="sherd", instance="a"}
        values: 1x30
      - series: up{job="sherd-gateway", instance="a"}
        values: 1x30
      - series: sherd_ready{job="sherd-gateway", instance="a"}
        values: 1x30
      - series: sherd_keeper_reachable{job="sherd", instance="a"}
        values: 1x30
      - series: sherd_keeper_candidates{job="sherd", instance="a"}
        values: 2x30
      - series: sherd_lease_reachable{job="sherd", instance="a", backend="etcd"}
        values: 1x30
      - series: sherd_keeper_changes_total{job="sherd", instance="a"}
        values: 0x10 1x20
      - series: sherd_partitions_degraded{job="sherd", instance="a"}
        values: 0x30
      - series: sherd_partitions_lost{job="sherd", instance="a"}
        values: 0x30
      - series: sherd_lost_values{job="sherd", instance="a"}
        values: 0x30
      - series: sherd_store_fault{job="sherd", instance="a"}
        values: 0x30
      - series: sherd_keeper_fault{job="sherd", instance="a"}
        values: 0x30
      - series: sherd_keeper_partitions_in_state{job="sherd", instance="a", state="clean"}
        values: 256x30
      - series: sherd_keeper_partitions_in_state{job="sherd", instance="a", state="unwritable"}
        values: 0x30
      - series: sherd_store_used_bytes{job="sherd", instance="a", tier="disk"}
        values: 80x30
      - series: sherd_store_cache_bytes{job="sherd", instance="a", tier="disk"}
        values: 0x30
      - series: sherd_store_capacity_bytes{job="sherd", instance="a", tier="disk"}
        values: 100x30
      - series: sherd_clock_skew_seconds{job="sherd", instance="a"}
        values: -2x30
      - series: sherd_operations_total{job="sherd", instance="a", outcome="ok"}
        values: 0+1000x30
      - series: sherd_operations_total{job="sherd", instance="a", outcome="not_found"}
        values: 0+900x30
      - series: sherd_operations_total{job="sherd", instance="a", outcome="conflict"}
        values: 0+900x30
      - series: sherd_operations_total{job="sherd", instance="a", outcome="timeout"}
        values: 0+5x30
      - series: sherd_gateway_requests_total{job="sherd-gateway", instance="a", outcome="ok"}
        values: 0+1000x30
      - series: sherd_gateway_requests_total{job="sherd-gateway", instance="a", outcome="bad_argument"}
        values: 0+900x30
      - series: sherd_refusals_total{job="sherd", instance="a", reason="nack_version"}
        values: 0+900x30
      - series: sherd_gateway_refusals_total{job="sherd-gateway", instance="a", reason="access"}
        values: 0+1x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: a short restart
    interval: 1m
    input_series:
      - series: up{job="sherd", instance="a"}
        values: 1x28 0 1
      - series: sherd_partitions_degraded{job="sherd", instance="a"}
        values: 0x26 256 256 256 256
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: a cache that evicts
    interval: 1m
    input_series:
      - series: sherd_store_used_bytes{job="sherd", instance="a", tier="memory"}
        values: 99x30
      - series: sherd_store_cache_bytes{job="sherd", instance="a", tier="memory"}
        values: 60x30
      - series: sherd_store_capacity_bytes{job="sherd", instance="a", tier="memory"}
        values: 100x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: a rebuild that copies keys
    interval: 1m
    input_series:
      - series: sherd_repair_active{job="sherd", instance="a", task="rebuild"}
        values: 1x30
      - series: sherd_rebuilt_keys_total{job="sherd", instance="a"}
        values: 0+5x30
      - series: sherd_repair_progress_ratio{job="sherd", instance="a"}
        values: 0.5x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: a rebuild of empty partitions
    interval: 1m
    input_series:
      - series: sherd_repair_active{job="sherd", instance="a", task="rebuild"}
        values: 1x30
      - series: sherd_rebuilt_keys_total{job="sherd", instance="a"}
        values: 0x30
      - series: sherd_repair_progress_ratio{job="sherd", instance="a"}
        values: 0+0.01x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: the keeper's node is down
    interval: 1m
    input_series:
      - series: up{job="sherd", instance="a"}
        values: 0x30
      - series: sherd_keeper_reachable{job="sherd", instance="a"}
        values: 0x30
      - series: sherd_partitions_degraded{job="sherd", instance="a"}
        values: 256x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdNodeDown"}', value: 1}
          - {labels: '{alertname="SherdKeeperDown"}', value: 1}
          - {labels: '{alertname="SherdDegraded"}', value: 1}

  - name: etcd is failing
    interval: 1m
    input_series:
      - series: sherd_keeper_candidates{job="sherd", instance="a"}
        values: 1x30
      - series: sherd_lease_reachable{job="sherd", instance="b", backend="etcd"}
        values: 0x30
      - series: sherd_keeper_changes_total{job="sherd", instance="a"}
        values: 0+1x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdKeeperCannotFailOver"}', value: 1}
          - {labels: '{alertname="SherdLeaseUnreachable"}', value: 1}
          - {labels: '{alertname="SherdKeeperFlapping"}', value: 1}

  - name: losses
    interval: 1m
    input_series:
      - series: sherd_keeper_partitions_in_state{job="sherd", instance="a", state="unreadable"}
        values: 3x30
      - series: sherd_partitions_lost{job="sherd", instance="a"}
        values: 3x30
      - series: sherd_lost_values{job="sherd", instance="a"}
        values: 1x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdPartitionsUnavailable"}', value: 1}
          - {labels: '{alertname="SherdPartitionsLost"}', value: 1}
          - {labels: '{alertname="SherdValuesLost"}', value: 1}

  - name: a full disk, beside a cache that evicts
    interval: 1m
    input_series:
      - series: sherd_store_used_bytes{job="sherd", instance="a", tier="disk"}
        values: 90x30
      - series: sherd_store_cache_bytes{job="sherd", instance="a", tier="disk"}
        values: 0x30
      - series: sherd_store_capacity_bytes{job="sherd", instance="a", tier="disk"}
        values: 100x30
      - series: sherd_refusals_total{job="sherd", instance="a", reason="full"}
        values: 0+60x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdNearlyFull"}', value: 1}
          - {labels: '{alertname="SherdRefusals"}', value: 1}

  - name: full memory, of which nothing is evicted
    interval: 1m
    input_series:
      - series: sherd_store_used_bytes{job="sherd", instance="a", tier="memory"}
        values: 90x30
      - series: sherd_store_cache_bytes{job="sherd", instance="a", tier="memory"}
        values: 0x30
      - series: sherd_store_capacity_bytes{job="sherd", instance="a", tier="memory"}
        values: 100x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdNearlyFull"}', value: 1}

  - name: a store at its quota
    interval: 1m
    input_series:
      - series: sherd_namespace_stored_bytes{job="sherd", instance="a", namespace="logs"}
        values: 48x30
      - series: sherd_namespace_stored_bytes{job="sherd", instance="b", namespace="logs"}
        values: 48x30
      - series: sherd_namespace_quota_bytes{job="sherd", instance="a", namespace="logs", kind="store"}
        values: 100x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdQuotaReached"}', value: 1}

  - name: a cache at its quota
    interval: 1m
    input_series:
      - series: sherd_namespace_stored_bytes{job="sherd", instance="a", namespace="logs"}
        values: 48x30
      - series: sherd_namespace_stored_bytes{job="sherd", instance="b", namespace="logs"}
        values: 48x30
      - series: sherd_namespace_quota_bytes{job="sherd", instance="a", namespace="logs", kind="cache"}
        values: 100x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: a failing disk
    interval: 1m
    input_series:
      - series: sherd_store_fault{job="sherd", instance="a"}
        values: 1x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdStoreFault"}', value: 1}

  - name: writes that do not reach their origin
    interval: 1m
    input_series:
      - series: sherd_origin_lost_keys{job="sherd", instance="a"}
        values: 1x30
      - series: sherd_origin_refused_keys{job="sherd", instance="a"}
        values: 2x30
      - series: sherd_origin_failing_keys{job="sherd", instance="b"}
        values: 3x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdOriginWritesLost"}', value: 1}
          - {labels: '{alertname="SherdOriginWritesRefused"}', value: 1}
          - {labels: '{alertname="SherdOriginFailing"}', value: 1}

  - name: an etcd without a majority
    interval: 1m
    input_series:
      - series: sherd_etcd_members_down{job="sherd", instance="a"}
        values: 2x30
      - series: sherd_raft_failing{job="sherd", instance="a"}
        values: 1x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdEtcdMemberDown"}', value: 1}
          - {labels: '{alertname="SherdRaftFailing"}', value: 1}

  - name: a clock that is behind
    interval: 1m
    input_series:
      - series: sherd_clock_skew_seconds{job="sherd", instance="a"}
        values: -30x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdClockSkew"}', value: 1}

  - name: failing operations
    interval: 1m
    input_series:
      - series: sherd_operations_total{job="sherd", instance="a", outcome="ok"}
        values: 0+1000x30
      - series: sherd_operations_total{job="sherd", instance="a", outcome="no_quorum"}
        values: 0+50x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdOperationsFailing"}', value: 1}

  - name: a rebuild that stands still
    interval: 1m
    input_series:
      - series: sherd_repair_active{job="sherd", instance="a", task="rebuild"}
        values: 1x30
      - series: sherd_rebuilt_keys_total{job="sherd", instance="a"}
        values: 7x30
      - series: sherd_repair_progress_ratio{job="sherd", instance="a"}
        values: 0.5x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdRebuildStalled"}', value: 1}

  - name: a gateway that is cut off
    interval: 1m
    input_series:
      - series: up{job="sherd-gateway", instance="a"}
        values: 1x30
      - series: sherd_ready{job="sherd-gateway", instance="a"}
        values: 0x30
      - series: sherd_gateway_requests_total{job="sherd-gateway", instance="a", outcome="no_cluster"}
        values: 0+50x30
      - series: sherd_gateway_refusals_total{job="sherd-gateway", instance="a", reason="access"}
        values: 0+60x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="SherdGatewayDown"}', value: 1}
          - {labels: '{alertname="SherdGatewayFailing"}', value: 1}
          - {labels: '{alertname="SherdGatewayRefusals"}', value: 1}
