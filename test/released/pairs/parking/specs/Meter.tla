---- MODULE Meter ----
EXTENDS Naturals
VARIABLE left

Init == left = 0
Pay == left = 0 /\ left' = 2
Tick == left > 0 /\ left' = left - 1
Next == Pay \/ Tick

TypeOK == left \in 0..2
====
