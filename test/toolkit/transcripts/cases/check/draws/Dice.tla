---- MODULE Dice ----
EXTENDS Integers, TLC
VARIABLES left, moved
Init == left = 60 /\ moved = 0
Next == LET eyes == RandomElement(1..6)
        IN left >= 6 /\ left' = left - eyes /\ moved' = moved + eyes
Conserved == left + moved = 60
====
