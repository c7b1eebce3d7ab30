# Rules for a Prometheus that scrapes one region: /metrics of its nodes, metadata instances and control plane.
groups:
  - name: triad
    rules:
      - alert: TriadServiceUnavailable
        expr: triad_alarm{rule="service"} > 0
        labels: { severity: page }
        annotations:
          summary: Endpoints have failed more than one request in a hundred in five minutes
          next: triad status tells which tables, and whether nodes are down or groups have no leader
      - alert: TriadTableUnavailable
        expr: triad_alarm{rule="table"} > 0
        labels: { severity: page }
        annotations:
          summary: Endpoints have failed more than one request in a hundred to the table {{ $labels.subject }}
          next: triad status tells who leads its groups; the log of the endpoints tells of errors of their own
      - alert: TriadCanaryFails
        expr: triad_alarm{rule="canary"} > 0
        labels: { severity: page }
        annotations:
          summary: The canary in {{ $labels.subject }} is not served
          next: triad status tells its last failure; if the service has no alarm, look at names, balancers, certificates and keys
      - alert: TriadClientsFail
        expr: triad_alarm{rule="clients"} > 0
        labels: { severity: ticket }
        annotations:
          summary: Clients of the table {{ $labels.subject }} report that more than one call in a hundred fails
          next: If no other alarm stands, look at the way from those clients to the endpoints, and at their timeouts
      - alert: TriadCanarySilent
        expr: triad_alarm{rule="silent"} > 0
        labels: { severity: page }
        annotations:
          summary: The canary in {{ $labels.subject }} does not report, and nobody knows how that zone is served
          next: Start it; if it runs, its zone may be cut off
      - alert: TriadNoCanary
        expr: absent(triad_canary_silent_seconds) and on () max(triad_table_partitions) > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: The region has tables and no canary, so nobody is told when all endpoints are dead
          next: Start triad canary in each zone, and list the zones as canaries in region.json
      - alert: TriadGroupsWithoutLeader
        expr: triad_groups_serving < triad_region_groups
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Groups of the region take no strong reads and no writes
          next: triad status shows them first; start the nodes that are down, with their data; where those are lost, triad recover
      - alert: TriadControlPlaneAway
        expr: absent(triad_nodes_up)
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The control plane does not answer, and failed members are not replaced
          next: Start it; nothing that serves depends on it
      - alert: TriadNodeDown
        expr: triad_nodes_up < triad_nodes
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: A node does not answer; its groups have others in its place
          next: Read the end of its log, and start it; exit code 5 means its disk
      - alert: TriadNodeUnwell
        expr: triad_nodes_degraded > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: A node says that something is not well
          next: triad status tells what
      - alert: TriadDiskFilling
        expr: triad_disk_free_bytes / triad_disk_size_bytes < 0.1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: The disk of a node is nearly full
          next: Make room; a full node takes no writes and is replaced
      - alert: TriadDiskFull
        expr: triad_replicas_read_only > 0
        labels: { severity: page }
        annotations:
          summary: The disk of a node is full
          next: Make room, and start the node again
      - alert: TriadDamaged
        expr: triad_groups_quarantined > 0
        for: 15m
        labels: { severity: page }
        annotations:
          summary: What a node kept of some groups is damaged, and is not built anew
          next: Wipe nothing; triad status names the groups
      - alert: TriadCopiesDiffer
        expr: triad_scrub_groups_differing > 0
        labels: { severity: page }
        annotations:
          summary: A scrub found copies of a group, or its archive, to differ
          next: triad status tells which; triad scrub --mend puts it right, and the next scrub within an hour ends this
      - alert: TriadScrubLate
        expr: triad_scrub_oldest_age_seconds > 90000
        labels: { severity: ticket }
        annotations:
          summary: A group was not scrubbed for more than a day
          next: The log of the control plane tells what a scrub lacks; it is tried again every ten minutes
      - alert: TriadScrubLacks
        expr: triad_scrub_groups_lacking > 0
        for: 2h
        labels: { severity: ticket }
        annotations:
          summary: The copies of a group, or its archive, cannot all be compared
          next: The log of the control plane tells what a scrub lacks, and so does triad scrub
      - alert: TriadLogDamaged
        expr: triad_log_files_damaged > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The log of a running node is damaged on its disk, and that has not mended itself
          next: Start that node again, alone and while all others are ready; never all of them at once, nor the only member of a group
      - alert: TriadDiskRots
        expr: increase(triad_log_damage_found_total[1d]) > 0
        labels: { severity: ticket }
        annotations:
          summary: The disk of a node has changed bytes of its log within the last day
          next: The node mends that by itself; look after the disk, and replace it if this comes again
      - alert: TriadLogScrubLate
        expr: triad_log_scrub_age_seconds > 90000
        labels: { severity: ticket }
        annotations:
          summary: A node has not read all of its log for more than a day
          next: triad status tells why where it cannot; else the log is too large, since nothing archives it
      - alert: TriadArchiveFailing
        expr: triad_archive_failing > 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: The archive takes nothing, and logs grow
          next: Mend the store or its credentials
      - alert: TriadRequestsFail
        expr: |
          sum(rate(triad_requests_total{status=~"unknown|busy"}[5m]))
            / sum(rate(triad_requests_total[5m])) > 0.01
        for: 5m
        labels: { severity: page }
        annotations:
          summary: More than one request in a hundred is not served
          next: triad status tells whether nodes are down; else there is more to do than the region can
      - alert: TriadWritesSlow
        # The limit is the bound of a bucket: between two, the quantile is a guess.
        expr: histogram_quantile(0.99, sum by (le) (rate(triad_request_seconds_bucket{op=~"put|putIf|change"}[5m]))) > 0.2
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: One write in a hundred takes longer than a fifth of a second
          next: Look for triad_disk_slow, and for the load of the machines
      - alert: TriadCertificateEnds
        expr: triad_certificate_left_seconds < 30 * 86400
        labels: { severity: ticket }
        annotations:
          summary: A certificate ends within 30 days, and then that process speaks to nobody
          next: Run triad keys again, and hand out the files; nothing is restarted
