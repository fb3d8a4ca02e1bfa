# Alert rules for Prometheus. In a clone, the runbook is docs/operate/troubleshooting.md.
# The job that scrapes the nodes is named "cairn":
#
#   scrape_configs:
#     - job_name: cairn
#       static_configs: [{targets: ["127.0.0.1:8001", "127.0.0.1:8002", "127.0.0.1:8003"]}]
groups:
  - name: cairn
    rules:
      - alert: CairnHasNoMajority
        expr: max(cairn_has_quorum) == 0 or absent(cairn_has_quorum)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: No node hears a leader with a majority, so writes are refused.
          action: Start the nodes that are down; `cairn status` says which ones and why.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#there-is-no-majority

      - alert: CairnNodeDown
        expr: up{job="cairn"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer. The others go on while they are a majority."
          action: Start it again; it catches up by itself.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-node-is-down-or-not-ready

      - alert: CairnNodeHangs
        expr: cairn_loop_stalled_seconds > 5
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has done nothing for {{ $value | humanizeDuration }}, and serves nobody."
          action: "Check its disk and the kernel log: most likely a sync hangs."
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#writes-are-slow-or-the-leader-keeps-changing

      - alert: CairnNodeNotReady
        expr: cairn_ready == 0 unless cairn_is_removed == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is up, and not ready."
          action: "/readyz?verbose of the node says what is missing."
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-node-is-down-or-not-ready

      - alert: CairnLinkStuck
        expr: cairn_peer_stuck == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Blocks do not arrive on the link between {{ $labels.instance }} and node {{ $labels.peer }}, although heartbeats do."
          action: Check the MTU and the firewalls between the two nodes. They recover by themselves afterwards.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#blocks-do-not-arrive

      - alert: CairnChangeStaysOpen
        expr: cairn_member_change_open == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} knows a change of voters that is not done, so no other can begin."
          action: "`cairn member list` says what it waits for. Keep a removed node running until it is done."
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-change-of-members-does-not-finish

      - alert: CairnNodeDoesNotJoin
        expr: max(cairn_members{role="joining"} unless ignoring(role) cairn_is_removed == 1) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: A node was added an hour ago, and has no vote yet.
          action: "`cairn member list` shows how far it is. Start it, correct its address, or remove it."
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-change-of-members-does-not-finish

      - alert: CairnRemovedNodeRuns
        expr: cairn_is_removed == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} was removed from the cluster, and still runs."
          action: Stop it, and take it out of the cluster files and of the targets of this job.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-change-of-members-does-not-finish

      - alert: CairnFilesLost
        expr: cairn_files_lost == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not vote, because its files were deleted, moved or replaced."
          action: "Do not stop the node yet. Put the files back, or run `cairn backup`."
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#files-are-lost

      - alert: CairnDiskFull
        expr: cairn_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} takes no new blocks, because its disk is full."
          action: "Free some space on the disk, or run `cairn prune`; the node goes on by itself."
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-disk-is-full

      - alert: CairnClockSkew
        expr: abs(cairn_clock_skew_seconds) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the majority's by {{ $value | humanizeDuration }}."
          action: Compare the clocks of all nodes, and synchronize them. Blocks get the majority's time meanwhile.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-clock-is-wrong

      - alert: CairnDiskNearlyFull
        expr: cairn_disk_free_bytes < 2e9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left on its disk."
          action: Free some space before less than 256 MiB are left, when it takes no new blocks.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-disk-is-full

      - alert: CairnNoRoomForCheckpoints
        expr: cairn_disk_free_bytes < 2 * cairn_live_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left, which is less than twice its live data."
          action: Free space or prune now. A node needs space for a checkpoint before it can delete blocks.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-disk-is-full

      - alert: CairnCheckpointFails
        expr: increase(cairn_checkpoint_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not write a checkpoint."
          action: Its log says why. Nothing is pruned unless a majority can write theirs.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#space-does-not-come-back

      # A member that is behind, or a backup, may hold the base back for an hour.
      - alert: CairnPruningWaits
        expr: cairn_pruning_waits_seconds > 2 * 3600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has kept pruned blocks for {{ $value | humanizeDuration }}."
          action: "`cairn status` says what it waits for, such as its archive."
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#space-does-not-come-back

      - alert: CairnStateDiffered
        expr: cairn_state_differed == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} had another state than the majority, and may have given wrong answers."
          action: It rebuilds its state by itself. Check its memory and disk, then empty its quarantine.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#the-nodes-have-different-states

      - alert: CairnRepairsBase
        expr: cairn_lost_parts > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} damaged parts in its base, and has not got them back yet."
          action: Look whether its peers are up; replace the disk.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-node-reports-damage

      - alert: CairnRepairs
        expr: cairn_lost_slots > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks {{ $value }} decided blocks, and has not got them back yet."
          action: Look whether its peers are up; replace the disk.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-node-reports-damage

      - alert: CairnFoundDamage
        expr: delta(cairn_quarantined[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has moved damaged data to its quarantine."
          action: The data were repaired from the other nodes. Check the disk.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-node-reports-damage

      # Tools that renew by themselves do so 30 days ahead. Shorten both times for short-lived certificates.
      - alert: CairnCertificateExpiresSoon
        expr: (cairn_certificate_expiry_timestamp_seconds > 0) - time() < 21 * 86400 >= 3 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate in {{ $labels.file }} of {{ $labels.instance }} expires within 21 days."
          action: "`cairn status` names the certificate. Renew it; the node loads the new file by itself."
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-certificate-expires-or-is-rejected

      - alert: CairnCertificateExpiresNow
        expr: (cairn_certificate_expiry_timestamp_seconds > 0) - time() < 3 * 86400
        labels: {severity: critical}
        annotations:
          summary: "A certificate in {{ $labels.file }} of {{ $labels.instance }} expires within 3 days, or has expired."
          action: "`cairn status` names the certificate. Renew it; the node loads the new file by itself."
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-certificate-expires-or-is-rejected

      - alert: CairnCertificateRejected
        expr: cairn_certificate_rejected == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has rejected its changed TLS files, and still uses the old ones."
          action: "`cairn status` names the file and the reason. Correct it before the node restarts."
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-certificate-expires-or-is-rejected

      - alert: CairnCannotProve
        expr: max(cairn_proofs_lost) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Too few nodes have their signing keys, so the cluster gives no receipts.
          action: "`cairn status` says which nodes to start. If their keys are gone, run `cairn key recover`."
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#receipts-fail

      - alert: CairnStatesDiffer
        expr: increase(cairn_state_mismatches_total[1h]) > 0 or increase(cairn_proof_mismatches_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: The states of the nodes have differed, so one of them may have given wrong answers.
          action: "`cairn status` names the nodes, and says what to do. After a rebuild, the logs name them."
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#the-nodes-have-different-states

      - alert: CairnStateNotCompared
        expr: cairn_state_comparison_age_seconds > 86400 and cairn_is_removed == 0
        labels: {severity: warning}
        annotations:
          summary: "No majority has confirmed the state of {{ $labels.instance }} for a day."
          action: Run `cairn verify --cluster`, which compares the states now or says why it can't.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#the-nodes-have-different-states

      - alert: CairnProofsLong
        expr: min(cairn_proof_key_changes > 0) >= 500
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Proofs contain 500 changes of keys or more. At 990 the cluster shortens them by itself.
          action: Run `cairn key recover`, and give the value that it prints to everybody who verifies proofs or backups offline.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#receipts-fail

      # A node that was down during a backup reports an older one, and a starting node reports 0.
      - alert: CairnBackupOld
        expr: min(cairn_backup_age_seconds > 0) > 26 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No backup has been completed for {{ $value | humanizeDuration }}."
          action: Look at the job that runs `cairn backup`; `cairn status` shows the last one.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#backups-fail-or-are-old

      - alert: CairnSlowDisk
        expr: histogram_quantile(0.99, rate(cairn_sync_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One of a hundred syncs of {{ $labels.instance }} takes more than {{ $value | humanizeDuration }}."
          action: Look what else writes to its disk.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#writes-are-slow-or-the-leader-keeps-changing

      - alert: CairnLeaderChangesOften
        expr: sum(increase(cairn_elections_won_total[1h])) > 10
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} elections in an hour."
          action: Look for a slow disk, an overloaded machine or a bad network.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#writes-are-slow-or-the-leader-keeps-changing

      - alert: CairnClientIsDenied
        expr: rate(cairn_denied_calls_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses calls that the key of a client does not allow."
          action: The log of the node names the key, the address and what was asked.
          runbook_url: file:///usr/share/doc/cairn/docs/operate/troubleshooting.md#a-client-is-refused
