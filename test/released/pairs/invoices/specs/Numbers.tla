---- MODULE Numbers ----
EXTENDS Naturals
CONSTANT Tills
VARIABLE last

Init == last = 0
Issue(t) == last' = last + 1
Next == \E t \in Tills : Issue(t)

Small == last <= 10
TypeOK == last \in Nat
NeverReused == [][last' > last]_last
====
