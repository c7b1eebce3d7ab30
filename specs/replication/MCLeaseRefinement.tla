-------------------------- MODULE MCLeaseRefinement -------------------------
(***************************************************************************)
(* The lease models of Replication.  Only the random walks make client     *)
(* calls, which do not affect leases.  The cfgs check just types and the   *)
(* refinement, so the mutants that they catch show that it can fail.       *)
(***************************************************************************)
EXTENDS LeaseRefinement, MCReplication
=============================================================================
