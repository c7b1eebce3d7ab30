------------------- MODULE MCPartitionAdmissionLiveness -------------------
\* Checks that, under fairness, every partition is served and every node
\* recovers from debt once bursts stop.
EXTENDS PartitionAdmission
=============================================================================
