---- MODULE Dial ----
EXTENDS Naturals
CONSTANT Top
VARIABLE x
Init == x = 0
Up == x < Top /\ x' = x + 1
Reset == x = 3 /\ x' = 0
Next == Up \/ Reset
Spec == Init /\ [][Next]_x
TypeOK == x \in 0..Top
====
