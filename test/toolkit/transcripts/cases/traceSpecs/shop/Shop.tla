---- MODULE Shop ----
EXTENDS Json, Naturals, Sequences
VARIABLES at, stock
Limits == JsonDeserialize("limits.json")
Sizes == JsonDeserialize("sizes.json").sizes
Init == at = 1 /\ stock = 0
Fill == stock < Limits.shelf /\ stock' = stock + 1 /\ UNCHANGED at
Pick == \E i \in DOMAIN Sizes : stock' = Sizes[i] /\ UNCHANGED at
Follow == at <= Len(Sizes) /\ Sizes[at] = stock + 1 /\ stock' = Sizes[at] /\ at' = at + 1
Small == stock < 9
====
