---- MODULE Try ----
VARIABLE held
Init == held = FALSE
Win == ~held /\ held' = TRUE
Lose == held /\ UNCHANGED held
Next == Win \/ Lose
====
