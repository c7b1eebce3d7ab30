---- MODULE Latch ----
VARIABLE latch
Lift == latch = "down" /\ latch' = "up"
Drop == latch = "up" /\ latch' = "down"
Toggle == Lift \/ Drop
====
