---- MODULE Gate ----
(* Counts to Max and begins again; Special needs a constant that no model sets. *)
EXTENDS Naturals
CONSTANTS Max, Extra
VARIABLES n, noted
vars == <<n, noted>>
TypeOK == n \in 0..Max /\ noted \in Nat
Init == n = 0 /\ noted = 0
Inc ==
  /\ n < Max
  /\ n >= 0
  /\ n' = n + 1
  /\ UNCHANGED noted
Reset ==
  /\ n = Max
  /\ n' = 0
  /\ noted' = n
Special ==
  /\ Extra = 1
  /\ n' = 2
  /\ UNCHANGED noted
Next == Inc \/ Reset \/ Special
Spec == Init /\ [][Next]_vars
====
