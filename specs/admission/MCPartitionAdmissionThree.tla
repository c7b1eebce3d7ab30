--------------------- MODULE MCPartitionAdmissionThree ---------------------
\* A model with three replicas of one partition, in which a write burst needs
\* tokens on the nodes of both followers.
EXTENDS PartitionAdmission
=============================================================================
