---------------------------- MODULE MCItemCommit ----------------------------
(* Bounds for the models of ItemCommit: all of them constants of the spec. *)
EXTENDS ItemCommit
=============================================================================
