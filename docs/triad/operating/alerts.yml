# Rules for a Prometheus that scrapes one region: /metrics of its nodes, metadata instances, endpoints and control plane.
groups:
  - name: triad
    rules:
      - alert: TriadServiceUnavailable
        expr: triad_alarm{rule="service"} > 0
        labels: { severity: page }
        annotations:
          summary: Over 1% of requests failed at the endpoints in the last five minutes
          next: Run triad status to find affected tables, failed nodes and groups without a leader
      - alert: TriadTableUnavailable
        expr: triad_alarm{rule="table"} > 0
        labels: { severity: page }
        annotations:
          summary: Over 1% of requests to table {{ $labels.subject }} failed
          next: Check its leaders with triad status, and the endpoint logs for errors
      - alert: TriadCanaryFails
        expr: triad_alarm{rule="canary"} > 0
        labels: { severity: page }
        annotations:
          summary: Canary requests in {{ $labels.subject }} are failing
          next: See the last failure in triad status; if there is no service alarm, check DNS, load balancers, certificates and credentials
      - alert: TriadClientsFail
        expr: triad_alarm{rule="clients"} > 0
        labels: { severity: ticket }
        annotations:
          summary: Clients of table {{ $labels.subject }} report that over 1% of calls fail
          next: If no other alarm is active, check the clients' timeouts and their network path to the endpoints
      - alert: TriadCanarySilent
        expr: triad_alarm{rule="silent"} > 0
        labels: { severity: page }
        annotations:
          summary: The canary in {{ $labels.subject }} is not reporting, so that zone is unmonitored
          next: Start the canary; if it is running, its zone may be unreachable
      - alert: TriadRegionFailing
        expr: triad_alarm{rule="region"} > 0
        labels: { severity: page }
        annotations:
          summary: Region {{ $labels.subject }} of a global table is unreachable or over a minute behind
          next: Run triad status here for the reason, then check that region and the network between them
      - alert: TriadReplicationLag
        expr: triad_endpoint_replication_lag_seconds > 30
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: Writes to a global table take over 30 seconds to reach another region
          next: Find the table and region under replicas in the endpoint's /health, and check the load there
      - alert: TriadNoCanary
        expr: absent(triad_canary_silent_seconds) and on () max(triad_table_partitions) > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: The region has no canary, so an outage of all endpoints would go unnoticed
          next: Start triad canary in each zone, and list the zones as canaries in region.json
      - alert: TriadGroupsWithoutLeader
        expr: triad_groups_serving < triad_region_groups
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Some groups have no leader and cannot serve writes or consistent reads
          next: Run triad status and restart failed nodes with their data; if the data is lost, run triad recover
      - alert: TriadControlPlaneAway
        expr: absent(triad_nodes_up)
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The control plane is unavailable, so failed replicas are not replaced
          next: Restart it; reads and writes are unaffected
      - alert: TriadNodeDown
        expr: triad_nodes_up < triad_nodes
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: A node is down, and other nodes are replacing its replicas
          next: Check its log and restart it; exit code 5 means a disk failure
      - alert: TriadMetadataDown
        expr: triad_metadata_up == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: Metadata instance {{ $labels.node }} is down
          next: Restart it; meanwhile, endpoints use the other instances or ask the storage nodes
      - alert: TriadMajorityInOneZone
        expr: triad_group_majority_in_zone > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: Group {{ $labels.group }} can lose acknowledged writes with zone {{ $labels.zone }}
          next: Start or add storage nodes until three zones have one; replicas then move
      - alert: TriadNodeUnwell
        expr: triad_nodes_degraded > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: A node reports a health problem
          next: Run triad status for details
      - alert: TriadDiskFilling
        expr: triad_disk_free_bytes / triad_disk_size_bytes < 0.1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: A node's disk is nearly full
          next: Free some space; a full node rejects writes and is replaced
      - alert: TriadDiskFull
        expr: triad_replicas_read_only > 0 or triad_disk_low > 0
        labels: { severity: page }
        annotations:
          summary: A node's disk is full
          next: Delete data or enlarge the disk; the node resumes by itself
      - alert: TriadDamaged
        expr: triad_groups_quarantined > 0
        for: 15m
        labels: { severity: page }
        annotations:
          summary: A node has corrupt replicas that have not been rebuilt
          next: Do not wipe anything; triad status lists the groups
      - alert: TriadCopiesDiffer
        expr: triad_scrub_groups_differing > 0
        labels: { severity: page }
        annotations:
          summary: A scrub found a mismatch among a group's replicas or archive
          next: Run triad scrub --mend; the alert clears at the next scrub, within an hour
      - alert: TriadScrubLate
        expr: triad_scrub_oldest_age_seconds > 90000
        labels: { severity: ticket }
        annotations:
          summary: A group has not been scrubbed for over a day
          next: Check the control plane log for the reason; the scrub is retried every ten minutes
      - alert: TriadScrubLacks
        expr: triad_scrub_groups_lacking > 0
        for: 2h
        labels: { severity: ticket }
        annotations:
          summary: A scrub could not compare all replicas and the archive
          next: Run triad scrub or check the control plane log for the reason
      - alert: TriadLogDamaged
        expr: triad_log_files_damaged > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: A running node's write-ahead log is corrupt and was not repaired automatically
          next: Restart only that node, while all others are ready; never restart the only member of a group
      - alert: TriadDiskRots
        expr: increase(triad_log_damage_found_total[1d]) > 0
        labels: { severity: ticket }
        annotations:
          summary: A node found corruption in its write-ahead log within the last day
          next: Repair is automatic; check the disk, and replace it if this recurs
      - alert: TriadLogScrubLate
        expr: triad_log_scrub_age_seconds > 90000
        labels: { severity: ticket }
        annotations:
          summary: A node has not verified its whole write-ahead log for over a day
          next: Check triad status for errors; otherwise the log is too large because it is not being archived
      - alert: TriadArchiveFailing
        expr: triad_archive_failing > 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: Archive uploads are failing, so logs are growing
          next: Check the archive store and its credentials
      - alert: TriadRequestsFail
        expr: |
          sum(rate(triad_requests_total{status=~"unknown|busy"}[5m]))
            / sum(rate(triad_requests_total[5m])) > 0.01
        for: 5m
        labels: { severity: page }
        annotations:
          summary: Over 1% of requests are failing at the storage nodes
          next: Run triad status; if no node is down, the region is overloaded
      - alert: TriadWritesSlow
        # The threshold is a bucket boundary, because quantiles between boundaries are interpolated.
        expr: histogram_quantile(0.99, sum by (le) (rate(triad_request_seconds_bucket{op=~"put|putIf|change"}[5m]))) > 0.2
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: The p99 write latency exceeds 200 ms
          next: Check triad_disk_slow and the load on the machines
      - alert: TriadCertificateEnds
        expr: triad_certificate_left_seconds < 30 * 86400
        labels: { severity: ticket }
        annotations:
          summary: An mTLS certificate expires within 30 days
          next: Rerun triad keys and distribute the files; no restart is needed
