---- MODULE Lift ----
EXTENDS Naturals
CONSTANT Top
VARIABLE floor
Init == floor = 0
Climb == floor = 0 /\ floor' = 1
Jump == floor = 1 /\ floor' = 2
Return == floor = Top /\ floor' = 0
Next == Climb \/ Jump \/ Return
Spec == Init /\ [][Next]_floor
TypeOK == floor \in 0..2
Low == floor < 2
====
