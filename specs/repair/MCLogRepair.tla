----------------------------- MODULE MCLogRepair -----------------------------
(* Bounds for the models of LogRepair: all of them constants of the spec. *)
EXTENDS LogRepair
=============================================================================
