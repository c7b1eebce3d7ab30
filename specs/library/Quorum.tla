-------------------------------- MODULE Quorum --------------------------------
(***************************************************************************)
(* Majority quorums of a finite set of members. Any two majorities of the  *)
(* same set intersect, which is the property that the protocols rely on.   *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

IsQuorum(S, members) == 2 * Cardinality(S \cap members) > Cardinality(members)
===============================================================================
