# Alert rules for Prometheus. Scrape every node's http_port as the job "jobboard"; see Deploy/prometheus.yml.
# Standalone gateways can share that job. "Troubleshooting" in Docs/Operating.md leads from alerts to runbooks.
groups:
  - name: jobboard
    rules:
      # Like "up", but without the standalone gateways that answer: they have jobboard_build_info and no jobboard_up. It is
      # also 0 for a node of which only the HTTP port answers.
      - record: jobboard:node:up
        expr: >
          up{job="jobboard"} * on (instance) group_left () max by (instance) (jobboard_up)
          or (up{job="jobboard"} unless on (instance) jobboard_build_info)
      - alert: JobboardNodeDown
        expr: jobboard:node:up == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not answer."}
      - alert: JobboardQuorumLost
        # Learners don't count. If no voter says how many there are, all targets do.
        expr: >
          sum by (cluster) (jobboard:node:up unless on (instance) jobboard_is_voter == 0)
          < ((max by (cluster) (jobboard_voters and on (instance) jobboard_is_voter == 1)
          or count by (cluster) (jobboard:node:up)) + 1) / 2
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Cluster {{ $labels.cluster }} has no majority: nothing can be posted, claimed or consumed."}
      - alert: JobboardMemberChangeStuck
        expr: max by (cluster) (jobboard_members_changing) == 1
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "A change of the members of cluster {{ $labels.cluster }} has not finished; see jobboard members list."}
      - alert: JobboardNoLeader
        expr: max by (cluster) (jobboard_raft_is_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Cluster {{ $labels.cluster }} has no leader."}
      - alert: JobboardTwoLeaders
        # After an election, the scrapes of two nodes can disagree for one interval. A node that is scraped twice counts once.
        expr: count by (cluster) (count by (cluster, node, address) (jobboard_raft_is_leader == 1)) > 1
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $value }} nodes lead a cluster named {{ $labels.cluster }}; a job may have two owners."}
      - alert: JobboardTwoClusters
        # A rival that stops itself is forgotten within seconds.
        expr: jobboard_rival_nodes > 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Node {{ $labels.node }} has met another cluster named {{ $labels.cluster }}."}
      - alert: JobboardMajorityRepairing
        expr: avg by (cluster) (jobboard_repairing) > 0.5
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Most nodes of cluster {{ $labels.cluster }} are repairing or waiting to start, and can't serve clients."}
      - alert: JobboardLeaderChanges
        expr: max by (cluster) (sum by (cluster, node) (increase(jobboard_raft_leader_changes_total{reason!="start"}[15m]))) >= 4
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The leader of cluster {{ $labels.cluster }} changes again and again."}
      - alert: JobboardNodeSick
        # As in "jobboard status": what the leader finds, and what a node finds of itself. A node that is down has its own alert.
        expr: >
          max by (cluster, peer, reason) (
            jobboard_peer_sick and on (instance) jobboard_raft_is_leader == 1
            or jobboard_peer_sick and on (instance, peer) label_replace(jobboard_raft_term, "peer", "$1", "node", "(.*)")
          ) and on (cluster, peer) label_replace(jobboard_raft_term, "peer", "$1", "node", "(.*)")
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.peer }} is sick ({{ $labels.reason }}); see jobboard status."}
      - alert: JobboardDiskHung
        expr: increase(jobboard_raft_leader_changes_total{reason="slow_disk"}[1h]) > 0
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} stopped leading because its disk did not answer."}
      - alert: JobboardSlowCommits
        expr: histogram_quantile(0.99, sum by (cluster, le) (rate(jobboard_commit_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Cluster {{ $labels.cluster }} takes {{ $value | humanizeDuration }} for a commit."}
      - alert: JobboardFollowerLag
        expr: max by (cluster) (jobboard_raft_commit_index) - on (cluster) group_right () jobboard_raft_applied_index > 10000
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} is far behind the cluster."}
      - alert: JobboardSlowDisk
        expr: jobboard_log_sync_p99_seconds > 0.1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The disk of node {{ $labels.node }} takes {{ $value | humanizeDuration }} for a sync."}
      - alert: JobboardVerySlowDisk
        expr: jobboard_log_sync_p99_seconds > 0.5
        for: 10m
        labels: {severity: critical}
        annotations: {summary: "The disk of node {{ $labels.node }} takes {{ $value | humanizeDuration }} for a sync."}
      - alert: JobboardReadOnly
        expr: max by (cluster) (jobboard_read_only) == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Cluster {{ $labels.cluster }} refuses posts because disk space or memory is nearly used up; 'jobboard status' says what takes it."}
      - alert: JobboardWorkRefused
        expr: max by (cluster) (jobboard_refuses_work) == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Cluster {{ $labels.cluster }} refuses its workers' results or steps because memory is full; 'jobboard check memory' says how to free it."}
      - alert: JobboardJobsHeld
        expr: max by (cluster) (jobboard_jobs_held) > 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Cluster {{ $labels.cluster }} holds jobs whose details no reachable node has; 'jobboard check details' names them."}
      - alert: JobboardDetailsMissing
        expr: jobboard_details_missing > 0 and delta(jobboard_details_missing[10m]) >= 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} lacks the details of some jobs, and makes no progress in copying them."}
      - alert: JobboardRoomLow
        expr: jobboard_log_headroom < 3
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The disk of node {{ $labels.node }} is nearly full."}
      - alert: JobboardBudgetNearlyUsed
        # Those left out are full in normal operation: they drop their oldest entries, or queue the rest.
        expr: >
          max by (cluster, budget) (jobboard_budget_used{budget!~"idempotency_.*|journal_bytes|finished_bytes|journal_reads|no_op_answers|retained_bytes|http_catch_ups|http_histories"}
          / (jobboard_budget_limit > 0)) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Budget {{ $labels.budget }} of cluster {{ $labels.cluster }} is {{ $value | humanizePercentage }} used."}
      - alert: JobboardBudgetExceeded
        # Budgets of the whole cluster don't count here.
        expr: sum by (cluster, budget) (rate(jobboard_budget_refused_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Cluster {{ $labels.cluster }} keeps refusing or dropping work because of budget {{ $labels.budget }}."}
      - alert: JobboardCorruptBlocks
        # Check the disk, unless the node has just rejoined.
        expr: increase(jobboard_log_repaired_blocks_total[1h]) > 0
        labels: {severity: warning}
        annotations: {summary: "The disk of node {{ $labels.node }} returned corrupt blocks, which were repaired."}
      - alert: JobboardUnobtainableBlocks
        expr: jobboard_log_unobtainable_blocks > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "Node {{ $labels.node }} lacks blocks that no other node can give."}
      - alert: JobboardSnapshotsUnreadable
        expr: jobboard_snapshots_unreadable > 0
        labels: {severity: critical}
        annotations: {summary: "Node {{ $labels.node }} can't read the snapshots that it writes, so its log grows until the disk is full."}
      - alert: JobboardArchiveLost
        # It fires until `jobboard acknowledge-loss`.
        expr: max by (cluster, part) (jobboard_archive_unacknowledged_positions) > 0
        labels: {severity: critical}
        annotations: {summary: "All nodes of cluster {{ $labels.cluster }} have lost a part of the archive ({{ $labels.part }})."}
      - alert: JobboardArchiveUnavailable
        expr: max by (cluster, part) (jobboard_archive_unavailable_positions) > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "A part of the archive of cluster {{ $labels.cluster }} is only on nodes that are down ({{ $labels.part }})."}
      - alert: JobboardArchiveFewCopies
        expr: max by (cluster, part) (jobboard_archive_under_replicated_positions) > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Fewer than a majority of cluster {{ $labels.cluster }} have a part of the archive ({{ $labels.part }})."}
      - alert: JobboardArchiveBacklog
        # A slow disk catches up now and then, so this looks at the share of the time.
        expr: max by (cluster, node) (avg_over_time(jobboard_archive_backlogged[10m])) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The disk of node {{ $labels.node }} is behind with the archive, or fails to store it."}
      - alert: JobboardArchiveHoldsBackWrites
        expr: max by (cluster) (avg_over_time(jobboard_archive_holds_back_writes[5m])) > 0.5
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Cluster {{ $labels.cluster }} refuses posts and consumes, since too few nodes can store the archive."}
      - record: jobboard:archive:reach_seconds
        expr: max by (cluster) (time() - (jobboard_finished_since_timestamp_seconds > 0))
      - alert: JobboardArchiveReachShort
        # All nodes are full, with less than a day and less than half of journal_days. A loss shortens the reach too, and has
        # its own alert.
        expr: >-
          jobboard:archive:reach_seconds < 86400
          and min by (cluster) (jobboard_budget_used{budget="finished_bytes"} / (jobboard_budget_limit > 0)) > 0.8
          unless jobboard:archive:reach_seconds > max by (cluster) (jobboard_archive_max_age_seconds > 0) / 2
          unless max by (cluster) (jobboard_archive_lost_positions{part="finished"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "Cluster {{ $labels.cluster }} keeps finished jobs for only {{ $value | humanizeDuration }}; raise finished_bytes."}
      - alert: JobboardArchiveIncomplete
        expr: sum by (cluster, node) (jobboard_archive_missing_positions) > 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} has been copying the archive for an hour."}
      - alert: JobboardArchiveShortOfSpace
        expr: max by (cluster, node) (jobboard_archive_short_of_space) == 1
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} is short of space for its copy of results or events."}
      - alert: JobboardArchiveFull
        expr: max by (cluster) (jobboard_archive_short_of_space) == 2
        labels: {severity: critical}
        annotations: {summary: "Cluster {{ $labels.cluster }} has no room to spare for results or events, and will refuse posts."}
      - alert: JobboardBackupOld
        expr: time() - (max by (cluster) (jobboard_last_backup_timestamp_seconds) > 0) > 26 * 3600
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The last backup of cluster {{ $labels.cluster }} is {{ $value | humanizeDuration }} old."}
      - alert: JobboardNoBackup
        expr: max by (cluster) (jobboard_last_backup_timestamp_seconds) == 0
        for: 26h
        labels: {severity: info}
        annotations: {summary: "Cluster {{ $labels.cluster }} has never been backed up."}
      - alert: JobboardDatagramsLost
        expr: jobboard_peer_datagrams == 0 and jobboard_peer_reachable == 1
        for: 10m
        labels: {severity: info}
        annotations: {summary: "UDP from node {{ $labels.peer }} to node {{ $labels.node }} is blocked; heartbeats go by TCP."}
      - alert: JobboardBacklogOld
        expr: max by (cluster, board) (jobboard_board_oldest_ready_seconds) > 900
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "A job of board {{ $labels.board }} has been ready for {{ $value | humanizeDuration }}."}
      - alert: JobboardJobRunsLong
        expr: max by (cluster, board) (jobboard_board_longest_running_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A job has run for over an hour: jobboard list 'running>=1h' --board {{ $labels.board }}"
      - alert: JobboardNobodyClaims
        # Ready jobs include those that their groups hold back. Older nodes have no jobboard_board_limited.
        expr: >-
          max by (cluster) (sum by (cluster, node) ((jobboard_board_ready - jobboard_board_limited > 0)
          or (jobboard_board_ready unless jobboard_board_limited))) > 0
          unless on (cluster) (sum by (cluster) (rate(jobboard_events_total{event="CLAIMED"}[10m])) > 0)
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Cluster {{ $labels.cluster }} has ready jobs, and no worker claims any."}
      - alert: JobboardBoardPaused
        expr: max by (cluster, board) (jobboard_board_paused) == 1
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "Board {{ $labels.board }} has been paused for an hour."}
      - alert: JobboardWorkflowsHeld
        # A rolling deployment, or a child's on_trash job, may hold a job for a short time.
        expr: max by (cluster, board) (jobboard_board_held) > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "Workers can't go on with jobs of board {{ $labels.board }}; 'jobboard explain' says why."}
      - alert: JobboardJobsFailing
        # FAILED includes the attempts of steps. Jobs in backoff are neither ready nor trashed, so no other rule sees an outage
        # of a service that they call. A single burst leaves the range before this fires.
        expr: >-
          max by (cluster, board) (increase(jobboard_events_total{event="FAILED"}[10m])) > 10
          unless max by (cluster, board) (increase(jobboard_events_total{event="CONSUMED"}[10m]))
          > 4 * max by (cluster, board) (increase(jobboard_events_total{event="FAILED"}[10m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Jobs or their steps keep failing: jobboard list 'failures>=1' --board {{ $labels.board }}"
      - alert: JobboardTrashGrows
        expr: max by (cluster, board) (increase(jobboard_events_total{event="TRASHED"}[1h])) > 100
        labels: {severity: warning}
        annotations: {summary: "Many jobs of board {{ $labels.board }} fail for good."}
      - alert: JobboardScheduleMissed
        expr: max by (cluster, board, schedule) (increase(jobboard_schedule_missed_total[1h])) > 0
        labels: {severity: warning}
        annotations: {summary: "Schedule {{ $labels.schedule }} of board {{ $labels.board }} has missed a run."}
      - alert: JobboardScheduleFailing
        # 2 is failed and 3 is trashed. A retry or a later run that succeeds in time ends it.
        expr: max by (cluster, board, schedule) (jobboard_schedule_last_outcome) >= 2
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "Schedule {{ $labels.schedule }} of board {{ $labels.board }} has failed or was cancelled, and has not succeeded since."}
      - alert: JobboardSchedulePilingUp
        # Workers put off a job whose task was removed, so it neither fails nor counts as ready.
        expr: >-
          max by (cluster, board, schedule) (jobboard_schedule_unfinished_jobs >= 3
          and changes(jobboard_schedule_last_success_timestamp_seconds[1h]) == 0)
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "Schedule {{ $labels.schedule }} of board {{ $labels.board }} has {{ $value }} unfinished jobs, and none succeeds."}
      - alert: JobboardSchedulesUnwatched
        # Metrics cover the first 1,000 schedules (at most 8 MiB) on the first 200 boards that have any. They are refreshed
        # every 30 s, and omit paused schedules. Check the rest with `jobboard schedule list`.
        expr: min by (cluster) (jobboard_schedules_omitted) > 0
        for: 1h
        labels: {severity: info}
        annotations: {summary: "{{ $value }} schedules of cluster {{ $labels.cluster }} have no metrics, and so no alerts."}
      - alert: JobboardVersionsMixed
        expr: count by (cluster) (count by (cluster, version) (jobboard_build_info)) > 1
        for: 24h
        labels: {severity: warning}
        annotations: {summary: "Cluster {{ $labels.cluster }} has run different versions for a day."}
      # These two have samples only just after a renewal, when the time that is left is about the certificate's whole life.
      - record: jobboard:certificate:life_seconds
        expr: >
          max by (cluster, node, kind)
          (jobboard_certificate_expiry_seconds - time() > 0 and changes(jobboard_certificate_expiry_seconds[10m]) > 0)
      - record: jobboard:http_certificate:life_seconds
        expr: >
          max by (instance)
          (jobboard_http_certificate_expiry_seconds - time() > 0 and changes(jobboard_http_certificate_expiry_seconds[10m]) > 0)
      - alert: JobboardCertificateExpires
        # The renewal of a short-lived certificate is only late in the last quarter of its life.
        expr: >
          jobboard_certificate_expiry_seconds - time() < 30 * 86400
          unless jobboard_certificate_expiry_seconds - time()
          > on (cluster, node, kind) group_left () last_over_time(jobboard:certificate:life_seconds[30d]) / 4
        labels: {severity: warning}
        annotations: {summary: "The {{ $labels.kind }} certificate on node {{ $labels.node }} has less than 30 days left."}
      # A node serves HTTPS with its own certificate, which the rule above covers. Only nodes have jobboard_up.
      - alert: JobboardGatewayCertificateExpires
        expr: >
          jobboard_http_certificate_expiry_seconds - time() < 30 * 86400 unless on (instance) jobboard_up
          unless jobboard_http_certificate_expiry_seconds - time()
          > on (instance) group_left () last_over_time(jobboard:http_certificate:life_seconds[30d]) / 4
        labels: {severity: warning}
        annotations: {summary: "The certificate of gateway {{ $labels.instance }} has less than 30 days left."}
      - alert: JobboardAccessFilesDiffer
        expr: min by (cluster) (jobboard_access_file_digest) != max by (cluster) (jobboard_access_file_digest)
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The nodes of cluster {{ $labels.cluster }} have different access files; a revoked token may still work."}
      - alert: JobboardReloadFails
        expr: jobboard_security_reload_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} can't reload a certificate or its access file, and uses an older one."}
      - alert: JobboardAccessRefused
        expr: sum by (cluster, reason) (rate(jobboard_access_refused_total[5m])) > 0.1
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "Cluster {{ $labels.cluster }} keeps refusing connections or requests ({{ $labels.reason }})."}
      # Only the leader reports these. Without its labels, the alerts outlast a change of the leader.
      - alert: JobboardClockOffset
        expr: max by (cluster, peer) (abs(jobboard_peer_clock_offset_seconds)) > 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The clock of node {{ $labels.peer }} is {{ $value | humanizeDuration }} off."}
      - alert: JobboardLogTimeAhead
        expr: max by (cluster) (jobboard_log_time_ahead_seconds) > 60
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Log time of cluster {{ $labels.cluster }} is {{ $value | humanizeDuration }} ahead; schedules run early."}
