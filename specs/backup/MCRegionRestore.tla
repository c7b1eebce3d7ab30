-------------------------- MODULE MCRegionRestore --------------------------
(* Bounds for the models of RegionRestore: all of them constants of the spec. *)
EXTENDS RegionRestore
=============================================================================
