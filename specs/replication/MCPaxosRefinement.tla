--------------------------- MODULE MCPaxosRefinement ---------------------------
\* Finite models of the refinement, which use the constants of MCReplication.
EXTENDS PaxosRefinement, MCReplication
================================================================================
