-------------------- MODULE MCPartitionAdmissionMembers --------------------
\* A model with two nodes, each hosting the leader of one partition and the
\* follower of the other. A write burst needs tokens on both nodes, and relies
\* on capacity reports that may be stale.
EXTENDS PartitionAdmission
=============================================================================
