---- MODULE Ring ----
EXTENDS Naturals
CONSTANT Size
VARIABLE x
Init == x = 0
Next == \E d \in 1..5 : x' = (x + d) % Size
InRing == x < Size
====
