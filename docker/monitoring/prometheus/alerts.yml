# Alerts for sherd. docs/alerts.md says what to do about each.
groups:
  - name: sherd
    rules:
      - alert: SherdNodeDown
        expr: up{job="sherd"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The server at {{ $labels.instance }} does not answer.
          next_step: >-
            Start the server, or read its log. Work on no other node until the cluster is healthy.

      - alert: SherdKeeperDown
        expr: max by (job) (sherd_keeper_reachable) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node reaches the keeper, so no node is marked out or rebuilt.
          next_step: Run 'sherd status', which says why. Reads and writes go on meanwhile.

      - alert: SherdKeeperCannotFailOver
        expr: max by (job) (sherd_keeper_candidates) < 2
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: No other server can take over from the keeper.
          next_step: Run 'sherd status', and do what its warning says.

      - alert: SherdLeaseUnreachable
        expr: sherd_lease_reachable == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The server at {{ $labels.instance }} cannot use the keeper's {{ $labels.backend }}.
          next_step: Run 'sherd status', which shows the server's error.

      - alert: SherdEtcdMemberDown
        expr: max by (job) (sherd_etcd_members_down) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} members of etcd are down.
          next_step: Run 'sherd status', which names them. Stop no other member meanwhile.

      - alert: SherdRaftFailing
        expr: max by (job) (sherd_raft_failing) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Raft namespaces cannot be written.
          next_step: Run 'sherd status', which says why.

      - alert: SherdKeeperFlapping
        expr: max by (job) (increase(sherd_keeper_changes_total[15m])) > 5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The keeper changes again and again.
          next_step: Read the servers' logs, and check the latency of etcd or of keeper_dir.

      - alert: SherdDegraded
        expr: max by (job) (sherd_partitions_degraded) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} partitions have less than full protection.
          next_step: Run 'sherd status', and bring back the nodes that it names.

      - alert: SherdPartitionsUnavailable
        expr: >-
          max by (job, state) (sherd_keeper_partitions_in_state{state=~"unreadable|unwritable"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value }} partitions are {{ $labels.state }}.
          next_step: Too many nodes are down. Run 'sherd status', and start them with their disks.

      - alert: SherdPartitionsLost
        expr: max by (job) (sherd_partitions_lost) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value }} partitions have too few shards left.
          next_step: Bring back every node that still has its disk, and run 'sherd status'.

      - alert: SherdValuesLost
        expr: max by (job) (sherd_lost_values) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Some values have too few shards left.
          next_step: List them with 'sherd scan --lost', and write them again.

      - alert: SherdStoreFault
        expr: sherd_store_fault == 1 or sherd_keeper_fault == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The server at {{ $labels.instance }} cannot write to its disk.
          next_step: Read the server's log, and free or replace the disk.

      # Caches are meant to fill a tier, and evict when others need the space.
      - alert: SherdNearlyFull
        expr: |
          (sherd_store_used_bytes - sherd_store_cache_bytes) / sherd_store_capacity_bytes > 0.85
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The {{ $labels.tier }} tier of {{ $labels.instance }} is {{ $value | humanizePercentage
            }} full.
          next_step: Delete data or give the node more space, before it refuses writes.

      - alert: SherdQuotaReached
        expr: |
          sum by (job, namespace) (sherd_namespace_stored_bytes)
            / max by (job, namespace) (sherd_namespace_quota_bytes{kind="store"}) >= 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.namespace }} has reached {{ $value | humanizePercentage }} of its quota.
          next_step: Delete keys or raise the quota, because writes beyond it are refused.

      - alert: SherdClockSkew
        expr: abs(sherd_clock_skew_seconds) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} off.
          next_step: Synchronize the clock of that host. From 60 seconds on, writes can fail.

      - alert: SherdOperationsFailing
        expr: |
          sum by (job, namespace) (rate(sherd_operations_total{
            outcome=~"uncertain|no_quorum|timeout|lost|full|clock|no_memory|no_cluster|damaged|incompatible"
          }[5m]))
            / sum by (job, namespace) (rate(sherd_operations_total[5m])) > 0.01
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of the operations in {{ $labels.namespace }} fail.
          next_step: Run 'sherd status'. The dashboard shows the outcomes.

      - alert: SherdRefusals
        expr: rate(sherd_refusals_total{reason=~"denied|full"}[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The server at {{ $labels.instance }} keeps refusing requests ({{ $labels.reason }}).
          next_step: >-
            For 'full', give the node more space. For 'denied', find the client in the server's log.

      - alert: SherdRebuildStalled
        expr: |
          sherd_repair_active{task="rebuild"} == 1
            and on (job, instance) increase(sherd_rebuilt_keys_total[10m]) == 0
            and on (job, instance) changes(sherd_repair_progress_ratio[10m]) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The rebuild of {{ $labels.instance }} makes no progress.
          next_step: >-
            Run 'sherd status', and check that the node has free space and reaches the others.

      - alert: SherdOriginWritesLost
        expr: sum by (job) (sherd_origin_lost_keys) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value }} acknowledged writes were lost before their origin had them.
          next_step: List them with 'sherd origin ls', and write them again.

      - alert: SherdOriginWritesRefused
        expr: sum by (job) (sherd_origin_refused_keys) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: An origin refuses {{ $value }} acknowledged writes.
          next_step: Run 'sherd origin ls', which has the keys and the origin's reasons.

      - alert: SherdOriginFailing
        expr: sum by (job) (sherd_origin_failing_keys) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} keys wait for an origin that fails.
          next_step: Read the servers' logs, and fix the origin before the journal fills up.

      - alert: SherdGatewayDown
        expr: up{job="sherd-gateway"} == 0 or sherd_ready{job="sherd-gateway"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The gateway at {{ $labels.instance }} is down, or does not reach the cluster.
          next_step: Read the gateway's /health/ready and its log.

      - alert: SherdGatewayFailing
        expr: |
          sum by (job, namespace) (rate(sherd_gateway_requests_total{
            outcome=~"uncertain|no_quorum|timeout|lost|full|clock|no_memory|no_cluster|damaged|incompatible"
          }[5m]))
            / sum by (job, namespace) (rate(sherd_gateway_requests_total[5m])) > 0.01
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of the gateways' requests in {{ $labels.namespace }}
            fail.
          next_step: Run 'sherd status' on a gateway's host. The dashboard shows the outcomes.

      - alert: SherdGatewayRefusals
        expr: rate(sherd_gateway_refusals_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The gateway at {{ $labels.instance }} keeps turning clients away ({{ $labels.reason }}).
          next_step: Read the gateway's log, which names the limit or the reason.
