--------------------- MODULE MCPartitionAdmissionBurst ---------------------
\* A model in which two partitions share one node. It exercises bursts,
\* ceilings, the node's debt, and refills that cover two time units at once.
EXTENDS PartitionAdmission
=============================================================================
