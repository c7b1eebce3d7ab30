---------------------------- MODULE MCPlacement ----------------------------
\* The root module for the finite models of Placement, in which a table's group
\* is created and deleted despite delayed messages and lost disks. Each cfg sets
\* the bounds.
EXTENDS Placement
=============================================================================
