---- MODULE Seats ----
EXTENDS Naturals
VARIABLE taken
Init == taken = {}
Seat == \E n \in (1..3) \ taken : taken' = taken \cup {n}
Clear == taken # {} /\ taken' = {}
Next == Seat \/ Clear
====
