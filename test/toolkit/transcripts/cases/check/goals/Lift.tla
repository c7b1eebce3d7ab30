---- MODULE Lift ----
EXTENDS Naturals
VARIABLE floor
Init == floor = 0
Up == floor < 3 /\ floor' = floor + 1
Down == floor > 0 /\ floor' = floor - 1
Next == Up \/ Down
TypeOK == floor \in 0..3
AtGround == floor = 0
AtTop == floor = 3
LeavesTop == floor = 3 /\ floor' < 3
Jumps == floor' = floor + 2
At(n) == floor = n
Height == floor + 1
Rise == floor' + 1
Arrives == <>AtTop
====
