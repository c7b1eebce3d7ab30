---- MODULE Counter ----
EXTENDS Naturals
VARIABLE n
Init == n = 0
Increment == n < 3 /\ n' = n + 1
Add == n < 3 /\ n' = n + 1
Next == Increment \/ Add
====
