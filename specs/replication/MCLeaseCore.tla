----------------------------- MODULE MCLeaseCore ----------------------------
(***************************************************************************)
(* A finite instance of LeaseCore, in which the prover looks for           *)
(* counterexamples.  It is too large for an exhaustive search.             *)
(***************************************************************************)
EXTENDS LeaseCore

OwnersInTurn == [b \in Ballot |-> IF b = 2 THEN "r2" ELSE "r1"]
=============================================================================
