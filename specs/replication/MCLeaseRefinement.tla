-------------------------- MODULE MCLeaseRefinement -------------------------
(***************************************************************************)
(* Finite models that check the lease refinement, using the constants of   *)
(* MCReplication. Client calls do not affect leases, so only the model for *)
(* random walks makes any. The cfgs check only types and the refinement,   *)
(* so every mutant that they catch shows that the refinement check can     *)
(* fail.                                                                   *)
(***************************************************************************)
EXTENDS LeaseRefinement, MCReplication
=============================================================================
