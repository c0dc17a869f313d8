# `promtool test rules` with these; `Scripts/check-alerts` runs it.
rule_files: [alerts.yml]
evaluation_interval: 30s
tests:
  - interval: 30s
    input_series:
      - {series: 'up{job="jobboard", cluster="c", instance="a"}', values: "1x20"}
      - {series: 'up{job="jobboard", cluster="c", instance="b"}', values: "1 1 0x18"}
      - {series: 'up{job="jobboard", cluster="c", instance="c"}', values: "1 1 0x18"}
    alert_rule_test:
      - {eval_time: 30s, alertname: JobboardQuorumLost, exp_alerts: []}
      - eval_time: 5m
        alertname: JobboardQuorumLost
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations: {summary: "Cluster c has no majority: nothing can be posted, claimed or consumed."}
  # In c, two learners are up and only one of three voters. Cluster d has shrunk to one node, whose former peers are still targets.
  - interval: 1m
    input_series:
      - {series: 'up{job="jobboard", cluster="c", instance="a"}', values: "1x70"}
      - {series: 'up{job="jobboard", cluster="c", instance="b"}', values: "1x70"}
      - {series: 'up{job="jobboard", cluster="c", instance="c"}', values: "1x70"}
      - {series: 'jobboard_is_voter{cluster="c", instance="a"}', values: "1x70"}
      - {series: 'jobboard_is_voter{cluster="c", instance="b"}', values: "0x70"}
      - {series: 'jobboard_is_voter{cluster="c", instance="c"}', values: "0x70"}
      - {series: 'jobboard_voters{cluster="c", instance="a"}', values: "3x70"}
      - {series: 'jobboard_members_changing{cluster="c", instance="a"}', values: "1x70"}
      - {series: 'up{job="jobboard", cluster="d", instance="d"}', values: "1x70"}
      - {series: 'up{job="jobboard", cluster="d", instance="e"}', values: "0x70"}
      - {series: 'up{job="jobboard", cluster="d", instance="f"}', values: "0x70"}
      - {series: 'jobboard_is_voter{cluster="d", instance="d"}', values: "1x70"}
      - {series: 'jobboard_voters{cluster="d", instance="d"}', values: "1x70"}
    alert_rule_test:
      - eval_time: 5m
        alertname: JobboardQuorumLost
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations: {summary: "Cluster c has no majority: nothing can be posted, claimed or consumed."}
      - eval_time: 65m
        alertname: JobboardMemberChangeStuck
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations: {summary: "A change of the members of cluster c has not finished; see jobboard members list."}
  # No node of c is left, and neither is the only one of d; e still has a majority.
  - interval: 30s
    input_series:
      - {series: 'up{job="jobboard", cluster="c", instance="a"}', values: "1 1 0x18"}
      - {series: 'up{job="jobboard", cluster="c", instance="b"}', values: "1 1 0x18"}
      - {series: 'up{job="jobboard", cluster="c", instance="c"}', values: "1 1 0x18"}
      - {series: 'up{job="jobboard", cluster="d", instance="d"}', values: "1 1 0x18"}
      - {series: 'up{job="jobboard", cluster="e", instance="e"}', values: "1 1 0x18"}
      - {series: 'up{job="jobboard", cluster="e", instance="f"}', values: "1x20"}
      - {series: 'up{job="jobboard", cluster="e", instance="g"}', values: "1x20"}
    alert_rule_test:
      - eval_time: 5m
        alertname: JobboardQuorumLost
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations: {summary: "Cluster c has no majority: nothing can be posted, claimed or consumed."}
          - exp_labels: {cluster: d, severity: critical}
            exp_annotations: {summary: "Cluster d has no majority: nothing can be posted, claimed or consumed."}
  # One of three voters answers in c, beside a gateway, and in d, beside a node of which only the HTTP port answers. Cluster e
  # has two and a gateway that is down. Of f, only a gateway is scraped.
  - interval: 1m
    input_series:
      - {series: 'up{job="jobboard", cluster="c", instance="c1"}', values: "1x10"}
      - {series: 'up{job="jobboard", cluster="c", instance="c-gateway"}', values: "1x10"}
      - {series: 'jobboard_build_info{cluster="c", instance="c1"}', values: "1x10"}
      - {series: 'jobboard_build_info{cluster="c", instance="c-gateway"}', values: "1x10"}
      - {series: 'jobboard_up{cluster="c", instance="c1"}', values: "1x10"}
      - {series: 'jobboard_is_voter{cluster="c", instance="c1"}', values: "1x10"}
      - {series: 'jobboard_voters{cluster="c", instance="c1"}', values: "3x10"}
      - {series: 'up{job="jobboard", cluster="d", instance="d1"}', values: "1x10"}
      - {series: 'up{job="jobboard", cluster="d", instance="d2"}', values: "1x10"}
      - {series: 'jobboard_up{cluster="d", instance="d1"}', values: "1x10"}
      - {series: 'jobboard_up{cluster="d", instance="d2"}', values: "0x10"}
      - {series: 'jobboard_is_voter{cluster="d", instance="d1"}', values: "1x10"}
      - {series: 'jobboard_voters{cluster="d", instance="d1"}', values: "3x10"}
      - {series: 'up{job="jobboard", cluster="e", instance="e1"}', values: "1x10"}
      - {series: 'up{job="jobboard", cluster="e", instance="e2"}', values: "1x10"}
      - {series: 'up{job="jobboard", cluster="e", instance="e-gateway"}', values: "0x10"}
      - {series: 'jobboard_is_voter{cluster="e", instance="e1"}', values: "1x10"}
      - {series: 'jobboard_voters{cluster="e", instance="e1"}', values: "3x10"}
      - {series: 'up{job="jobboard", cluster="f", instance="f-gateway"}', values: "1x10"}
      - {series: 'jobboard_build_info{cluster="f", instance="f-gateway"}', values: "1x10"}
    alert_rule_test:
      - eval_time: 5m
        alertname: JobboardQuorumLost
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations: {summary: "Cluster c has no majority: nothing can be posted, claimed or consumed."}
          - exp_labels: {cluster: d, severity: critical}
            exp_annotations: {summary: "Cluster d has no majority: nothing can be posted, claimed or consumed."}
      - eval_time: 5m
        alertname: JobboardNodeDown
        exp_alerts:
          - exp_labels: {job: jobboard, cluster: d, instance: d2, severity: warning}
            exp_annotations: {summary: "d2 does not answer."}
          - exp_labels: {job: jobboard, cluster: e, instance: e-gateway, severity: warning}
            exp_annotations: {summary: "e-gateway does not answer."}
  # In c, two machines lead as node 1. In d, one scrape overlaps an election, and the leader of e is scraped twice.
  - interval: 1m
    input_series:
      - {series: 'jobboard_raft_is_leader{cluster="c", node="1", address="old"}', values: "1x10"}
      - {series: 'jobboard_raft_is_leader{cluster="c", node="1", address="new"}', values: "1x10"}
      - {series: 'jobboard_raft_is_leader{cluster="d", node="1", address="a"}', values: "1x4 0x5"}
      - {series: 'jobboard_raft_is_leader{cluster="d", node="2", address="b"}', values: "0x3 1x6"}
      - {series: 'jobboard_raft_is_leader{cluster="e", node="1", address="a", job="jobboard"}', values: "1x10"}
      - {series: 'jobboard_raft_is_leader{cluster="e", node="1", address="a", job="textfile"}', values: "1x10"}
    alert_rule_test:
      - eval_time: 4m30s
        alertname: JobboardTwoLeaders
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations: {summary: "2 nodes lead a cluster named c; a job may have two owners."}
  # The rival of c keeps running, and that of d stops itself.
  - interval: 1m
    input_series:
      - {series: 'jobboard_rival_nodes{cluster="c", node="1"}', values: "0 2x5"}
      - {series: 'jobboard_rival_nodes{cluster="d", node="1"}', values: "0 0 1 0x3"}
    alert_rule_test:
      - {eval_time: 1m, alertname: JobboardTwoClusters, exp_alerts: []}
      - eval_time: 2m
        alertname: JobboardTwoClusters
        exp_alerts:
          - exp_labels: {cluster: c, node: "1", severity: critical}
            exp_annotations: {summary: "Node 1 has met another cluster named c."}
  # Refused work alerts, unless it lasts only a moment.
  - interval: 1m
    input_series:
      - {series: 'jobboard_refuses_work{cluster="stuck", node="1"}', values: "1x5"}
      - {series: 'jobboard_refuses_work{cluster="stuck", node="2"}', values: "0x5"}
      - {series: 'jobboard_refuses_work{cluster="busy", node="1"}', values: "0 0 0 1 0 0"}
    alert_rule_test:
      - eval_time: 3m
        alertname: JobboardWorkRefused
        exp_alerts:
          - exp_labels: {cluster: stuck, severity: critical}
            exp_annotations: {summary: "Cluster stuck refuses its workers' results or steps because memory is full; 'jobboard check memory' says how to free it."}

  # A held job alerts, and so does a node that makes no progress in copying details.
  - interval: 1m
    input_series:
      - {series: 'jobboard_jobs_held{cluster="c", node="1"}', values: "1x30"}
      - {series: 'jobboard_details_missing{cluster="c", node="1"}', values: "9000-100x30"}
      - {series: 'jobboard_details_missing{cluster="c", node="2"}', values: "50x30"}
    alert_rule_test:
      - eval_time: 2m
        alertname: JobboardJobsHeld
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations: {summary: "Cluster c holds jobs whose details no reachable node has; 'jobboard check details' names them."}
      - eval_time: 25m
        alertname: JobboardDetailsMissing
        exp_alerts:
          - exp_labels: {cluster: c, node: "2", severity: warning}
            exp_annotations: {summary: "Node 2 lacks the details of some jobs, and makes no progress in copying them."}

  # A full journal is normal, and so are a short peak and one burst of refusals.
  - interval: 1m
    input_series:
      - {series: 'jobboard_budget_used{cluster="c", node="1", budget="groups"}', values: "90x20"}
      - {series: 'jobboard_budget_limit{cluster="c", node="1", budget="groups"}', values: "100x20"}
      - {series: 'jobboard_budget_used{cluster="c", node="1", budget="journal_bytes"}', values: "100x20"}
      - {series: 'jobboard_budget_limit{cluster="c", node="1", budget="journal_bytes"}', values: "100x20"}
      - {series: 'jobboard_budget_used{cluster="c", node="1", budget="finished_bytes"}', values: "100x20"}
      - {series: 'jobboard_budget_limit{cluster="c", node="1", budget="finished_bytes"}', values: "100x20"}
      - {series: 'jobboard_budget_used{cluster="c", node="1", budget="connections"}', values: "0x10 100x9"}
      - {series: 'jobboard_budget_limit{cluster="c", node="1", budget="connections"}', values: "100x20"}
      - {series: 'jobboard_budget_refused_total{cluster="c", node="1", budget="connections"}', values: "0x12 500x7"}
      - {series: 'jobboard_budget_refused_total{cluster="c", node="1", budget="parked_requests"}', values: "0+1x20"}
    alert_rule_test:
      - eval_time: 15m
        alertname: JobboardBudgetNearlyUsed
        exp_alerts:
          - exp_labels: {cluster: c, budget: groups, severity: warning}
            exp_annotations: {summary: "Budget groups of cluster c is 90% used."}
      - eval_time: 15m
        alertname: JobboardBudgetExceeded
        exp_alerts:
          - exp_labels: {cluster: c, budget: parked_requests, severity: warning}
            exp_annotations: {summary: "Cluster c keeps refusing or dropping work because of budget parked_requests."}
  # After 10 minutes all get certificates for 24 hours; node 1 had one for a year. Only node 1 and gateway g renew them, at 16 hours.
  - interval: 5m
    input_series:
      - {series: 'jobboard_certificate_expiry_seconds{cluster="c", node="1", kind="node"}', values: "31536000x1 87000x189 144000x60"}
      - {series: 'jobboard_certificate_expiry_seconds{cluster="c", node="2", kind="node"}', values: "29000x1 87000x250"}
      - {series: 'jobboard_http_certificate_expiry_seconds{instance="g"}', values: "29000x1 87000x189 144000x60"}
      - {series: 'jobboard_http_certificate_expiry_seconds{instance="h"}', values: "29000x1 87000x250"}
    alert_rule_test:
      - {eval_time: 15h, alertname: JobboardCertificateExpires, exp_alerts: []}
      - {eval_time: 15h, alertname: JobboardGatewayCertificateExpires, exp_alerts: []}
      - eval_time: 19h
        alertname: JobboardCertificateExpires
        exp_alerts:
          - exp_labels: {cluster: c, node: "2", kind: node, severity: warning}
            exp_annotations: {summary: "The node certificate on node 2 has less than 30 days left."}
      - eval_time: 19h
        alertname: JobboardGatewayCertificateExpires
        exp_alerts:
          - exp_labels: {instance: h, severity: warning}
            exp_annotations: {summary: "The certificate of gateway h has less than 30 days left."}
  - interval: 1m
    input_series:
      - {series: 'jobboard_raft_leader_changes_total{cluster="c", node="1", reason="silence"}', values: "0+1x30"}
      - {series: 'jobboard_raft_leader_changes_total{cluster="d", node="1", reason="start"}', values: "0+1x30"}
      - {series: 'jobboard_raft_leader_changes_total{cluster="d", node="2", reason="slow_disk"}', values: "0x10 1x20"}
    alert_rule_test:
      - eval_time: 25m
        alertname: JobboardLeaderChanges
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations: {summary: "The leader of cluster c changes again and again."}
      - eval_time: 25m
        alertname: JobboardDiskHung
        exp_alerts:
          - exp_labels: {cluster: d, node: "2", reason: slow_disk, severity: warning}
            exp_annotations: {summary: "Node 2 stopped leading because its disk did not answer."}
  - interval: 1m
    input_series:
      - {series: 'jobboard_commit_seconds_bucket{cluster="c", node="1", le="0.5"}', values: "0+10x40"}
      - {series: 'jobboard_commit_seconds_bucket{cluster="c", node="1", le="1.0"}', values: "0+1000x40"}
      - {series: 'jobboard_commit_seconds_bucket{cluster="c", node="1", le="+Inf"}', values: "0+1000x40"}
      - {series: 'jobboard_commit_seconds_bucket{cluster="d", node="1", le="0.5"}', values: "0+1000x40"}
      - {series: 'jobboard_commit_seconds_bucket{cluster="d", node="1", le="+Inf"}', values: "0+1000x40"}
    alert_rule_test:
      - eval_time: 30m
        alertname: JobboardSlowCommits
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations: {summary: "Cluster c takes 994.9ms for a commit."}
  - interval: 1m
    input_series:
      - {series: 'jobboard_raft_commit_index{cluster="c", node="1"}', values: "50000x20"}
      - {series: 'jobboard_raft_applied_index{cluster="c", node="1"}', values: "50000x20"}
      - {series: 'jobboard_raft_applied_index{cluster="c", node="2"}', values: "100x20"}
    alert_rule_test:
      - eval_time: 10m
        alertname: JobboardFollowerLag
        exp_alerts:
          - exp_labels: {cluster: c, node: "2", severity: warning}
            exp_annotations: {summary: "Node 2 is far behind the cluster."}
  - interval: 1m
    input_series:
      - {series: 'jobboard_board_ready{cluster="c", node="1", board="b"}', values: "5x40"}
      - {series: 'jobboard_board_ready{cluster="d", node="1", board="b"}', values: "5x40"}
      - {series: 'jobboard_events_total{cluster="d", node="1", board="b", event="CLAIMED"}', values: "0+10x40"}
    alert_rule_test:
      - eval_time: 30m
        alertname: JobboardNobodyClaims
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations: {summary: "Cluster c has ready jobs, and no worker claims any."}
  # Groups hold back all ready jobs of c. In d they leave one, and a paused board, which has none ready, must not hide it.
  - interval: 1m
    input_series:
      - {series: 'jobboard_board_ready{cluster="c", node="1", board="b"}', values: "5x40"}
      - {series: 'jobboard_board_limited{cluster="c", node="1", board="b"}', values: "5x40"}
      - {series: 'jobboard_board_ready{cluster="d", node="1", board="b"}', values: "5x40"}
      - {series: 'jobboard_board_limited{cluster="d", node="1", board="b"}', values: "4x40"}
      - {series: 'jobboard_board_ready{cluster="d", node="1", board="paused"}', values: "0x40"}
      - {series: 'jobboard_board_limited{cluster="d", node="1", board="paused"}', values: "9x40"}
    alert_rule_test:
      - eval_time: 30m
        alertname: JobboardNobodyClaims
        exp_alerts:
          - exp_labels: {cluster: d, severity: warning}
            exp_annotations: {summary: "Cluster d has ready jobs, and no worker claims any."}
  - interval: 1m
    input_series:
      - {series: 'jobboard_board_oldest_ready_seconds{cluster="c", node="1", board="mail"}', values: "1000+60x40"}
      - {series: 'jobboard_board_oldest_ready_seconds{cluster="c", node="1", board="quick"}', values: "2x40"}
    alert_rule_test:
      - eval_time: 10m
        alertname: JobboardBacklogOld
        exp_alerts:
          - exp_labels: {cluster: c, board: mail, severity: warning}
            exp_annotations: {summary: "A job of board mail has been ready for 26m 40s."}
  - interval: 1m
    input_series:
      - {series: 'jobboard_board_longest_running_seconds{cluster="c", node="1", board="mail"}', values: "3000+60x40"}
      - {series: 'jobboard_board_longest_running_seconds{cluster="c", node="1", board="quick"}', values: "2x40"}
    alert_rule_test:
      - eval_time: 10m
        alertname: JobboardJobRunsLong
        exp_alerts: []
      - eval_time: 20m
        alertname: JobboardJobRunsLong
        exp_alerts:
          - exp_labels: {cluster: c, board: mail, severity: warning}
            exp_annotations: {summary: "A job has run for over an hour: jobboard list 'running>=1h' --board mail"}
  - interval: 1m
    input_series:
      - {series: 'jobboard_snapshots_unreadable{cluster="c", node="1"}', values: "0x5 1x5"}
      - {series: 'jobboard_snapshots_unreadable{cluster="c", node="2"}', values: "0x10"}
    alert_rule_test:
      - eval_time: 8m
        alertname: JobboardSnapshotsUnreadable
        exp_alerts:
          - exp_labels: {cluster: c, node: "1", severity: critical}
            exp_annotations: {summary: "Node 1 can't read the snapshots that it writes, so its log grows until the disk is full."}
  - interval: 30s
    input_series:
      - {series: 'jobboard_repairing{cluster="c", node="1"}', values: "1x130"}
      - {series: 'jobboard_repairing{cluster="c", node="2"}', values: "0x10 1x120"}
      - {series: 'jobboard_repairing{cluster="c", node="3"}', values: "0x10 1x120"}
      - {series: 'jobboard_board_paused{cluster="c", node="1", board="mail", what="claims"}', values: "1x130"}
      - {series: 'jobboard_board_paused{cluster="c", node="1", board="web", what="claims"}', values: "0x130"}
    alert_rule_test:
      - {eval_time: 4m, alertname: JobboardMajorityRepairing, exp_alerts: []}
      - eval_time: 10m
        alertname: JobboardMajorityRepairing
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations: {summary: "Most nodes of cluster c are repairing or waiting to start, and can't serve clients."}
      - eval_time: 62m
        alertname: JobboardBoardPaused
        exp_alerts:
          - exp_labels: {cluster: c, board: mail, severity: warning}
            exp_annotations: {summary: "Board mail has been paused for an hour."}
  # Time starts at 0, so 2592600 is 30 days and 10 minutes away. Node 2's certificate has expired, and is renewed after 15 minutes.
  - interval: 1m
    input_series:
      - {series: 'jobboard_certificate_expiry_seconds{cluster="c", node="1", kind="node"}', values: "31536000x30"}
      - {series: 'jobboard_certificate_expiry_seconds{cluster="c", node="1", kind="authority"}', values: "2592600x30"}
      - {series: 'jobboard_certificate_expiry_seconds{cluster="c", node="2", kind="node"}', values: "60x14 31536000x15"}
      - {series: 'jobboard_http_certificate_expiry_seconds{cluster="c", node="2", instance="n"}', values: "60x30"}
      - {series: 'jobboard_up{instance="n"}', values: "1x30"}
      - {series: 'jobboard_http_certificate_expiry_seconds{cluster="c", node="2", instance="g"}', values: "2592600x30"}
    alert_rule_test:
      - eval_time: 9m
        alertname: JobboardCertificateExpires
        exp_alerts:
          - exp_labels: {cluster: c, node: "2", kind: node, severity: warning}
            exp_annotations: {summary: "The node certificate on node 2 has less than 30 days left."}
      - eval_time: 20m
        alertname: JobboardCertificateExpires
        exp_alerts:
          - exp_labels: {cluster: c, node: "1", kind: authority, severity: warning}
            exp_annotations: {summary: "The authority certificate on node 1 has less than 30 days left."}
      - {eval_time: 9m, alertname: JobboardGatewayCertificateExpires, exp_alerts: []}
      - eval_time: 11m
        alertname: JobboardGatewayCertificateExpires
        exp_alerts:
          - exp_labels: {cluster: c, node: "2", instance: g, severity: warning}
            exp_annotations: {summary: "The certificate of gateway g has less than 30 days left."}
  # A node of c never gets the new file, that of d gets it after 8 minutes, and one of e has none.
  - interval: 1m
    input_series:
      - {series: 'jobboard_access_file_digest{cluster="c", node="1"}', values: "7x20"}
      - {series: 'jobboard_access_file_digest{cluster="c", node="2"}', values: "5x20"}
      - {series: 'jobboard_access_file_digest{cluster="d", node="1"}', values: "9x20"}
      - {series: 'jobboard_access_file_digest{cluster="d", node="2"}', values: "8x7 9x12"}
      - {series: 'jobboard_access_file_digest{cluster="e", node="1"}', values: "3x20"}
      - {series: 'jobboard_access_file_digest{cluster="e", node="2"}', values: "0x20"}
    alert_rule_test:
      - {eval_time: 9m, alertname: JobboardAccessFilesDiffer, exp_alerts: []}
      - eval_time: 11m
        alertname: JobboardAccessFilesDiffer
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations: {summary: "The nodes of cluster c have different access files; a revoked token may still work."}
          - exp_labels: {cluster: e, severity: warning}
            exp_annotations: {summary: "The nodes of cluster e have different access files; a revoked token may still work."}
  # Node 2 only saw a certificate before its key.
  - interval: 1m
    input_series:
      - {series: 'jobboard_security_reload_failed{node="1"}', values: "1x10"}
      - {series: 'jobboard_security_reload_failed{node="2"}', values: "0x5 1 0x3"}
    alert_rule_test:
      - eval_time: 6m
        alertname: JobboardReloadFails
        exp_alerts:
          - exp_labels: {node: "1", severity: warning}
            exp_annotations: {summary: "Node 1 can't reload a certificate or its access file, and uses an older one."}
  # Refusals spread over the nodes add up. One burst and a trickle don't count.
  - interval: 1m
    input_series:
      - {series: 'jobboard_access_refused_total{cluster="c", node="1", reason="unauthorized"}', values: "0+5x30"}
      - {series: 'jobboard_access_refused_total{cluster="c", node="2", reason="unauthorized"}', values: "0+5x30"}
      - {series: 'jobboard_access_refused_total{cluster="c", node="1", reason="forbidden"}', values: "0x17 1000x12"}
      - {series: 'jobboard_access_refused_total{cluster="c", node="1", reason="tls"}', values: "0+1x30"}
    alert_rule_test:
      - {eval_time: 14m, alertname: JobboardAccessRefused, exp_alerts: []}
      - eval_time: 20m
        alertname: JobboardAccessRefused
        exp_alerts:
          - exp_labels: {cluster: c, reason: unauthorized, severity: warning}
            exp_annotations: {summary: "Cluster c keeps refusing connections or requests (unauthorized)."}
  # One node that knows of a recent backup is enough.
  - interval: 5m
    input_series:
      - {series: 'jobboard_last_backup_timestamp_seconds{cluster="c", node="1"}', values: "3600x400"}
      - {series: 'jobboard_last_backup_timestamp_seconds{cluster="d", node="1"}', values: "0x400"}
      - {series: 'jobboard_last_backup_timestamp_seconds{cluster="d", node="2"}', values: "3600x300 90000x99"}
      - {series: 'jobboard_last_backup_timestamp_seconds{cluster="e", node="1"}', values: "0x400"}
    alert_rule_test:
      - {eval_time: 27h, alertname: JobboardBackupOld, exp_alerts: []}
      - eval_time: 28h
        alertname: JobboardBackupOld
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations: {summary: "The last backup of cluster c is 1d 3h 0m 0s old."}
      - eval_time: 28h
        alertname: JobboardNoBackup
        exp_alerts:
          - exp_labels: {cluster: e, severity: info}
            exp_annotations: {summary: "Cluster e has never been backed up."}
  # A loss fires until it is acknowledged: in c after three hours, and in d at once.
  - interval: 5m
    input_series:
      - {series: 'jobboard_archive_lost_positions{cluster="c", node="1", part="finished"}', values: "0x3 40x50"}
      - {series: 'jobboard_archive_unacknowledged_positions{cluster="c", node="1", part="finished"}', values: "0x3 40x32 0x17"}
      - {series: 'jobboard_archive_lost_positions{cluster="d", node="1", part="finished"}', values: "0x3 40x50"}
      - {series: 'jobboard_archive_unacknowledged_positions{cluster="d", node="1", part="finished"}', values: "0x3 40 0x49"}
    alert_rule_test:
      - eval_time: 30m
        alertname: JobboardArchiveLost
        exp_alerts: &lost
          - exp_labels: {cluster: c, part: finished, severity: critical}
            exp_annotations: {summary: "All nodes of cluster c have lost a part of the archive (finished)."}
      - {eval_time: 3h, alertname: JobboardArchiveLost, exp_alerts: *lost}
      - {eval_time: 190m, alertname: JobboardArchiveLost, exp_alerts: []}
  # Node 1 is mostly behind, and node 2 only once. The events have too few copies only briefly.
  - interval: 1m
    input_series:
      - {series: 'jobboard_archive_backlogged{cluster="c", node="1", part="finished"}', values: "1x7 0 1x4 0 1x9"}
      - {series: 'jobboard_archive_backlogged{cluster="c", node="2", part="finished"}', values: "0x7 1 1 0x13"}
      - {series: 'jobboard_archive_holds_back_writes{cluster="c", node="1", part="finished"}', values: "0x7 1 0x4 1x9"}
      - {series: 'jobboard_archive_under_replicated_positions{cluster="c", node="1", part="finished"}', values: "9x22"}
      - {series: 'jobboard_archive_under_replicated_positions{cluster="c", node="1", part="events"}', values: "0x9 9x3 0x9"}
    alert_rule_test:
      - eval_time: 13m
        alertname: JobboardArchiveBacklog
        exp_alerts:
          - exp_labels: {cluster: c, node: "1", severity: warning}
            exp_annotations: {summary: "The disk of node 1 is behind with the archive, or fails to store it."}
      - eval_time: 13m
        alertname: JobboardArchiveFewCopies
        exp_alerts:
          - exp_labels: {cluster: c, part: finished, severity: warning}
            exp_annotations: {summary: "Fewer than a majority of cluster c have a part of the archive (finished)."}
      - {eval_time: 11m, alertname: JobboardArchiveHoldsBackWrites, exp_alerts: []}
      - eval_time: 20m
        alertname: JobboardArchiveHoldsBackWrites
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations: {summary: "Cluster c refuses posts and consumes, since too few nodes can store the archive."}
  # All reach back 13 hours. Only "full" has a problem: "young" has room, and "daily" keeps only a day anyway.
  - interval: 5m
    input_series:
      - {series: 'jobboard_finished_since_timestamp_seconds{cluster="full", node="1"}', values: "0x156 300+300x30"}
      - {series: 'jobboard_budget_used{cluster="full", node="1", budget="finished_bytes"}', values: "97x190"}
      - {series: 'jobboard_budget_limit{cluster="full", node="1", budget="finished_bytes"}', values: "100x190"}
      - {series: 'jobboard_finished_since_timestamp_seconds{cluster="young", node="1"}', values: "0x156 300+300x30"}
      - {series: 'jobboard_budget_used{cluster="young", node="1", budget="finished_bytes"}', values: "20x190"}
      - {series: 'jobboard_budget_limit{cluster="young", node="1", budget="finished_bytes"}', values: "100x190"}
      - {series: 'jobboard_finished_since_timestamp_seconds{cluster="daily", node="1"}', values: "0x156 300+300x30"}
      - {series: 'jobboard_budget_used{cluster="daily", node="1", budget="finished_bytes"}', values: "97x190"}
      - {series: 'jobboard_budget_limit{cluster="daily", node="1", budget="finished_bytes"}', values: "100x190"}
      - {series: 'jobboard_archive_max_age_seconds{cluster="daily", node="1", part="finished"}', values: "86400x190"}
    alert_rule_test:
      - eval_time: 15h
        alertname: JobboardArchiveReachShort
        exp_alerts:
          - exp_labels: {cluster: full, severity: warning}
            exp_annotations: {summary: "Cluster full keeps finished jobs for only 13h 0m 0s; raise finished_bytes."}
  - interval: 5m
    input_series:
      - {series: 'jobboard_archive_unavailable_positions{cluster="c", node="1", part="events"}', values: "9x3 0x40"}
      - {series: 'jobboard_archive_missing_positions{cluster="c", node="1", part="events"}', values: "9x40"}
      - {series: 'jobboard_archive_missing_positions{cluster="c", node="2", part="events"}', values: "9x3 0x40"}
      - {series: 'jobboard_archive_short_of_space{cluster="c", node="1", part="finished"}', values: "1x3 2x40"}
    alert_rule_test:
      - eval_time: 10m
        alertname: JobboardArchiveUnavailable
        exp_alerts:
          - exp_labels: {cluster: c, part: events, severity: critical}
            exp_annotations: {summary: "A part of the archive of cluster c is only on nodes that are down (events)."}
      - eval_time: 70m
        alertname: JobboardArchiveIncomplete
        exp_alerts:
          - exp_labels: {cluster: c, node: "1", severity: warning}
            exp_annotations: {summary: "Node 1 has been copying the archive for an hour."}
      - eval_time: 10m
        alertname: JobboardArchiveShortOfSpace
        exp_alerts:
          - exp_labels: {cluster: c, node: "1", severity: warning}
            exp_annotations: {summary: "Node 1 is short of space for its copy of results or events."}
      - {eval_time: 10m, alertname: JobboardArchiveFull, exp_alerts: []}
      - eval_time: 30m
        alertname: JobboardArchiveFull
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations: {summary: "Cluster c has no room to spare for results or events, and will refuse posts."}
  # The leader changes after five minutes.
  - interval: 1m
    input_series:
      - {series: 'jobboard_peer_clock_offset_seconds{cluster="c", node="1", peer="3"}', values: "-90x4 stale"}
      - {series: 'jobboard_peer_clock_offset_seconds{cluster="c", node="2", peer="3"}', values: "_x5 -90x10"}
      - {series: 'jobboard_peer_clock_offset_seconds{cluster="c", node="2", peer="1"}', values: "0.5x15"}
      - {series: 'jobboard_log_time_ahead_seconds{cluster="c", node="1"}', values: "0x15"}
      - {series: 'jobboard_log_time_ahead_seconds{cluster="d", node="1"}', values: "3600x15"}
    alert_rule_test:
      - {eval_time: 9m, alertname: JobboardClockOffset, exp_alerts: []}
      - eval_time: 11m
        alertname: JobboardClockOffset
        exp_alerts:
          - exp_labels: {cluster: c, peer: "3", severity: warning}
            exp_annotations: {summary: "The clock of node 3 is 1m 30s off."}
      - eval_time: 11m
        alertname: JobboardLogTimeAhead
        exp_alerts:
          - exp_labels: {cluster: d, severity: warning}
            exp_annotations: {summary: "Log time of cluster d is 1h 0m 0s ahead; schedules run early."}
  # The jobs of schedule a pile up. Those of b take long, but succeed.
  - interval: 1m
    input_series:
      - {series: 'jobboard_schedule_unfinished_jobs{cluster="c", node="1", board="d", schedule="a"}', values: "0+1x90"}
      - {series: 'jobboard_schedule_unfinished_jobs{cluster="c", node="1", board="d", schedule="b"}', values: "5x90"}
      - {series: 'jobboard_schedule_last_success_timestamp_seconds{cluster="c", node="1", board="d", schedule="a"}', values: "7x90"}
      - {series: 'jobboard_schedule_last_success_timestamp_seconds{cluster="c", node="1", board="d", schedule="b"}', values: "7+60x90"}
    alert_rule_test:
      - {eval_time: 50m, alertname: JobboardSchedulePilingUp, exp_alerts: []}
      - eval_time: 80m
        alertname: JobboardSchedulePilingUp
        exp_alerts:
          - exp_labels: {cluster: c, board: d, schedule: a, severity: warning}
            exp_annotations: {summary: "Schedule a of board d has 80 unfinished jobs, and none succeeds."}
  # Schedule a misses a run and b did long ago. The job of a fails until it is trashed; that of b succeeds at a later attempt.
  - interval: 1m
    input_series:
      - {series: 'jobboard_schedule_missed_total{cluster="c", node="1", board="d", schedule="a"}', values: "0x5 1x80"}
      - {series: 'jobboard_schedule_missed_total{cluster="c", node="2", board="d", schedule="a"}', values: "0x5 1x80"}
      - {series: 'jobboard_schedule_missed_total{cluster="c", node="1", board="d", schedule="b"}', values: "7x85"}
      - {series: 'jobboard_schedule_last_outcome{cluster="c", node="1", board="d", schedule="a"}', values: "1 2x8 3x30"}
      - {series: 'jobboard_schedule_last_outcome{cluster="c", node="1", board="d", schedule="b"}', values: "0 2x10 1x30"}
      - {series: 'jobboard_schedules_omitted{cluster="c", node="1"}', values: "5x85"}
    alert_rule_test:
      - eval_time: 10m
        alertname: JobboardScheduleMissed
        exp_alerts:
          - exp_labels: {cluster: c, board: d, schedule: a, severity: warning}
            exp_annotations: {summary: "Schedule a of board d has missed a run."}
      - {eval_time: 70m, alertname: JobboardScheduleMissed, exp_alerts: []}
      - {eval_time: 10m, alertname: JobboardScheduleFailing, exp_alerts: []}
      - eval_time: 20m
        alertname: JobboardScheduleFailing
        exp_alerts:
          - exp_labels: {cluster: c, board: d, schedule: a, severity: warning}
            exp_annotations: {summary: "Schedule a of board d has failed or was cancelled, and has not succeeded since."}
      - eval_time: 70m
        alertname: JobboardSchedulesUnwatched
        exp_alerts:
          - exp_labels: {cluster: c, severity: info}
            exp_annotations: {summary: "5 schedules of cluster c have no metrics, and so no alerts."}
  # In c, node 2 has a slow disk and node 3 is down. In d, only a follower that is cut off finds another node silent.
  - interval: 1m
    input_series:
      - {series: 'jobboard_raft_is_leader{cluster="c", instance="a", node="1"}', values: "1x10"}
      - {series: 'jobboard_raft_term{cluster="c", instance="a", node="1"}', values: "1x10"}
      - {series: 'jobboard_raft_term{cluster="c", instance="b", node="2"}', values: "1x10"}
      - {series: 'jobboard_peer_sick{cluster="c", instance="b", node="2", peer="2", reason="slow_disk"}', values: "1x10"}
      - {series: 'jobboard_peer_sick{cluster="c", instance="a", node="1", peer="3", reason="silent"}', values: "1x10"}
      - {series: 'jobboard_raft_term{cluster="d", instance="d", node="1"}', values: "1x10"}
      - {series: 'jobboard_raft_term{cluster="d", instance="e", node="2"}', values: "1x10"}
      - {series: 'jobboard_peer_sick{cluster="d", instance="e", node="2", peer="1", reason="silent"}', values: "1x10"}
    alert_rule_test:
      - eval_time: 5m
        alertname: JobboardNodeSick
        exp_alerts:
          - exp_labels: {cluster: c, peer: "2", reason: slow_disk, severity: warning}
            exp_annotations: {summary: "Node 2 is sick (slow_disk); see jobboard status."}
  # Board a has held jobs until a rollback, and b only during a deployment.
  - interval: 1m
    input_series:
      - {series: 'jobboard_board_held{cluster="c", node="1", board="a"}', values: "0 2x20 0x10"}
      - {series: 'jobboard_board_held{cluster="c", node="2", board="a"}', values: "0 2x20 0x10"}
      - {series: 'jobboard_board_held{cluster="c", node="1", board="b"}', values: "0x10 1x9 0x10"}
    alert_rule_test:
      - {eval_time: 10m, alertname: JobboardWorkflowsHeld, exp_alerts: []}
      - eval_time: 20m
        alertname: JobboardWorkflowsHeld
        exp_alerts:
          - exp_labels: {cluster: c, board: a, severity: warning}
            exp_annotations: {summary: "Workers can't go on with jobs of board a; 'jobboard explain' says why."}
      - {eval_time: 25m, alertname: JobboardWorkflowsHeld, exp_alerts: []}
  # A provider is down from minute 5 to 30, and 20 workflows of board agent are suspended in the backoff of a step, which grows to
  # five minutes. Board new has never consumed a job. The others have one burst, one bad job, and a small share of failures.
  - interval: 1m
    input_series:
      - {series: 'jobboard_events_total{cluster="c", node="1", board="agent", event="FAILED"}', values: "_x5 120 140 160x2 180x3 200x4 220x4 240x4 260x20"}
      - {series: 'jobboard_events_total{cluster="c", node="2", board="agent", event="FAILED"}', values: "_x5 120 140 160x2 180x3 200x4 220x4 240x4 260x20"}
      - {series: 'jobboard_events_total{cluster="c", node="1", board="agent", event="CONSUMED"}', values: "0+20x4 80x25 100+20x15"}
      - {series: 'jobboard_events_total{cluster="c", node="1", board="new", event="FAILED"}', values: "_x5 4+4x25 104x15"}
      - {series: 'jobboard_events_total{cluster="c", node="1", board="burst", event="FAILED"}', values: "0x5 500x40"}
      - {series: 'jobboard_events_total{cluster="c", node="1", board="one", event="FAILED"}', values: "0 6 7 8x1 9x3 10x4 11x4 12x4 13x20"}
      - {series: 'jobboard_events_total{cluster="c", node="1", board="busy", event="FAILED"}', values: "0+20x45"}
      - {series: 'jobboard_events_total{cluster="c", node="1", board="busy", event="CONSUMED"}', values: "0+1000x45"}
    alert_rule_test:
      - {eval_time: 14m, alertname: JobboardJobsFailing, exp_alerts: []}
      - eval_time: 16m
        alertname: JobboardJobsFailing
        exp_alerts:
          - &agent
            exp_labels: {cluster: c, board: agent, severity: warning}
            exp_annotations: {summary: "Jobs or their steps keep failing: jobboard list 'failures>=1' --board agent"}
      - eval_time: 29m
        alertname: JobboardJobsFailing
        exp_alerts:
          - *agent
          - exp_labels: {cluster: c, board: new, severity: warning}
            exp_annotations: {summary: "Jobs or their steps keep failing: jobboard list 'failures>=1' --board new"}
      - {eval_time: 40m, alertname: JobboardJobsFailing, exp_alerts: []}
