# Prometheus alert rules for panda. Name this file under rule_files, and scrape the admin port
# (127.0.0.1:8088) with the job name "panda". docs/monitoring.md explains the metrics.
groups:
  - name: panda
    rules:
      - alert: PandaDown
        expr: up{job="panda"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "panda on {{ $labels.instance }} does not answer"
          description: "Check the process and its log."
      - alert: PandaConnectionsNearLimit
        expr: panda_connections / panda_connection_limit >= 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.protocol }} on {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its connections"
          description: "Raise the limit, or shrink the clients' connection pools."
      - alert: PandaErrors
        expr: rate(panda_errors_total[5m]) >= 1 and rate(panda_errors_total[5m]) >= 0.05 * rate(panda_requests_total[5m])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.protocol }} on {{ $labels.instance }} answers {{ $value | humanize }} requests a second with an error"
          description: "redis_errors_total and the console's Queries page show which errors occur."
      - alert: PandaMemoryFull
        expr: rate(redis_errors_total{err="OOM"}[5m]) > 0 or rate(memcached_item_no_memory_total[5m]) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes because memory is full"
          description: "Raise memory.limit, allow evictions, or delete keys."
      - alert: PandaDiskFull
        expr: panda_persist_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full, and writes to keys are blocked"
          description: "Free up space on the data directory's disk. Writes then resume automatically."
      - alert: PandaArchiveFails
        expr: panda_archive_failing == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot archive its {{ $labels.part }}"
          description: "panda status and the node's log have the cause. Changes since the failure cannot be restored."
      - alert: PandaArchiveDiskLow
        expr: panda_archive_disk_low == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of the archive on {{ $labels.instance }} is nearly full"
          description: "Enlarge the disk of archive.folder, or lower archive.keep."
      - alert: PandaDiskLow
        expr: panda_persist_disk_low == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
          description: "Free up space on the data directory's disk, or enlarge the disk."
      - alert: PandaMySQLDown
        expr: mysql_up{job="panda"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "MySQL on {{ $labels.instance }} has not finished starting"
          description: "Check the node's log. Crash recovery or an init_file may still be running."
      - alert: PandaMySQLDiskFull
        expr: panda_mysql_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "MySQL's disk on {{ $labels.instance }} is full, and writes that need space fail"
          description: "Free up space on the disk of MySQL's data directory or binary log, for example with PURGE BINARY LOGS."
      - alert: PandaMySQLDiskLow
        expr: panda_mysql_disk_low == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "MySQL's disk on {{ $labels.instance }} is nearly full"
          description: "Free up space on the disk of MySQL's data directory or binary log, or enlarge the disk."
      - alert: PandaMySQLUnwritable
        expr: panda_mysql_unwritable == 1
        labels: {severity: critical}
        annotations:
          summary: "InnoDB tables on {{ $labels.instance }} are read-only, because MySQL has left entries in the change buffer"
          description: "Start MySQL on this data directory once more, and stop it with innodb_fast_shutdown=0."
      - alert: PandaLogBehind
        expr: panda_persist_undurable_seconds > 10 and on (instance) panda_persist_info{fsync=~"always|everysec"}
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Writes on {{ $labels.instance }} have not been durable for {{ $value | humanizeDuration }}"
          description: "The disk is slow or failing. A crash of the machine would lose these writes."
      - alert: PandaSnapshotFailed
        expr: increase(panda_persist_snapshots_total{outcome="failure"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A snapshot failed on {{ $labels.instance }}"
          description: "The log has the reason. The write-ahead log grows until a snapshot succeeds."

  - name: panda-redis
    rules:
      - alert: PandaRedisMasterLinkDown
        expr: redis_master_link_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Redis on {{ $labels.instance }} has no link to its master {{ $labels.master_host }}"
          description: "Check the master, the network and masterauth."
      - alert: PandaRedisDumpFailed
        expr: redis_rdb_last_bgsave_status == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Redis's last dump on {{ $labels.instance }} failed"
          description: "Redis refuses writes until a dump succeeds, unless stop-writes-on-bgsave-error is no."
      - alert: PandaRedisLacksReplicas
        expr: rate(redis_errors_total{err="NOREPLICAS"}[5m]) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Redis on {{ $labels.instance }} refuses writes, because it has too few replicas"
          description: "Start the replicas that are down, or lower min-replicas-to-write."

  - name: panda-mysql
    rules:
      - alert: PandaMySQLDamagedTable
        expr: time() - panda_mysql_damage_found_timestamp_seconds < 15 * 60
        labels: {severity: critical}
        annotations:
          summary: "A statement on {{ $labels.instance }} has found a damaged table"
          description: "The log names the table. Run CHECK TABLE, and repair or restore it."
      - alert: PandaMySQLLockWaits
        expr: mysql_global_status_innodb_row_lock_current_waits >= 10
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} MySQL connections on {{ $labels.instance }} wait for row locks"
          description: "The console's Locks page shows who blocks whom."
      - alert: PandaMySQLLongLockWait
        expr: panda_mysql_lock_wait_seconds >= 10
        labels: {severity: warning}
        annotations:
          summary: "A MySQL connection on {{ $labels.instance }} has waited {{ $value }} s for a lock"
          description: "The console's Locks page shows the blocker, and can kill it."
      - alert: PandaMySQLSlaveStopped
        expr: mysql_slave_status_slave_io_running == 0 or mysql_slave_status_slave_sql_running == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "MySQL on {{ $labels.instance }} does not replicate from {{ $labels.master_host }}"
          description: "SHOW SLAVE STATUS has the reason."
      - alert: PandaMySQLSlaveLag
        expr: mysql_slave_status_seconds_behind_master > 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "MySQL on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind its master"
          description: "Look for a large transaction on the master, or a lock held on the slave."

  - name: panda-cluster
    rules:
      - alert: PandaClusterNoLeader
        expr: panda_cluster_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees no leader"
          description: "Start the voters that are down. Until a majority is back, no slot can fail over."
      - alert: PandaShardNoLeader
        expr: panda_mysql_shards_without_leader > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees no leader for {{ $value }} MySQL shards"
          description: "Start the nodes that panda cluster status shows as down."
      - alert: PandaShardReplicaUnhealthy
        expr: panda_mysql_shard_healthy == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The replica of MySQL shard {{ $labels.shard }} on {{ $labels.instance }} has halted, is damaged or has no copy of the data"
          description: "panda cluster status shows the cause, such as a full disk."
      - alert: PandaShardDiskStalled
        expr: panda_mysql_shard_disk_stalled == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of the MySQL replicas on {{ $labels.instance }} does not answer"
          description: "Check the disk of cluster.mysql_dir. Other nodes lead this node's shards meanwhile."
      - alert: PandaShardIncomplete
        expr: panda_mysql_shards_incomplete > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} sees {{ $value }} MySQL shards with too few replicas"
          description: "panda cluster status shows why the missing replicas have not been copied yet."
      - alert: PandaNodeOutsideMySQL
        expr: panda_cluster_mysql_outside == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is a member, but does not serve the cluster's MySQL tables"
          description: "Run panda cluster enable-mysql on that node, and keep MySQL's clients away from the node until then."
      - alert: PandaShardReplicaLag
        expr: panda_mysql_shard_lag_seconds > 5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "MySQL shard {{ $labels.shard }} is {{ $value | humanizeDuration }} behind on node {{ $labels.node }}"
          description: "Check that node's disk and load, or wait for a running ALTER TABLE."
      - alert: PandaClusterNodeDown
        expr: max by (job, node, address) (panda_cluster_node_up) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} ({{ $labels.address }}) is down"
          description: "Start it again. If it is gone for good, run panda cluster replace or panda cluster leave."
      - alert: PandaClusterMissingReplicas
        expr: max by (job) (panda_cluster_missing_replicas) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} replicas of slots have been missing for half an hour"
          description: "panda cluster status shows whether they are being copied or are waiting for a node."
      - alert: PandaClusterHints
        expr: panda_cluster_hint_bytes > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps {{ $value | humanize1024 }}B of changes for an absent node"
          description: "If cluster.hint_limit or cluster.hint_window is exceeded, that node needs a full copy."
      - alert: PandaClusterReplicaLag
        expr: panda_cluster_replica_lag_seconds > 5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A replica is {{ $value | humanizeDuration }} behind {{ $labels.instance }}"
          description: "Check the network and the load of the other nodes."
