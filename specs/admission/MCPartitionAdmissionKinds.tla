--------------------- MODULE MCPartitionAdmissionKinds ---------------------
\* A model with reads and writes on one partition. Each kind has its own
\* buckets, and only writes put load on the follower.
EXTENDS PartitionAdmission
=============================================================================
