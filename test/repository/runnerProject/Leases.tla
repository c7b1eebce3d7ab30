---- MODULE Leases ----
(* Clients take leases, and give them up. The state has sets, a function and records. *)
CONSTANT Clients
VARIABLES holders, lease
Init == holders = {} /\ lease = [c \in Clients |-> [isHeld |-> FALSE]]
Set(c, isHeld) == lease' = [lease EXCEPT ![c].isHeld = isHeld]
Take(c) == holders = {} /\ holders' = {c} /\ Set(c, TRUE)
Release(c) == c \in holders /\ holders' = {} /\ Set(c, FALSE)
Next == \E c \in Clients : Take(c) \/ Release(c)
Agreed == holders = {c \in Clients : lease[c].isHeld}
====
