---- MODULE Pool ----
EXTENDS Naturals, FiniteSets
CONSTANTS Size, Workers, MaxLeases
VARIABLES busy, leases

Init == busy = {} /\ leases = 0
Acquire(w) ==
  /\ w \notin busy /\ Cardinality(busy) < Size /\ leases < MaxLeases
  /\ busy' = busy \cup {w} /\ leases' = leases + 1
Release(w) == w \in busy /\ busy' = busy \ {w} /\ UNCHANGED leases
Next == \E w \in Workers : Acquire(w) \/ Release(w)

WithinSize == Cardinality(busy) <= Size
FewLeases == leases <= 2
====
