---- MODULE Branches ----
EXTENDS Naturals
VARIABLE x
Init == x = 0
A == x = 0 /\ x' = 1
B == x = 0 /\ x' = 2
C == x = 0 /\ x' = 3
D == x = 0 /\ x' = 4
E == x = 0 /\ x' = 5
F == x = 0 /\ x' = 6
Next == A \/ B \/ C \/ D \/ E \/ F
====
