---- MODULE Clock ----
EXTENDS Naturals
VARIABLES side, ticks
Init == side = 0 /\ ticks = 0
Next == side' = 1 - side /\ ticks' = ticks + 1
Side == side
Early == ticks < 50
Alternates == side = ticks % 2
====
