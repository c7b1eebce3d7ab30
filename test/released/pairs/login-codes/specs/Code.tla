---- MODULE Code ----
VARIABLES stored, fresh

Init == stored = TRUE /\ fresh = TRUE
Use == stored /\ fresh /\ stored' = FALSE /\ UNCHANGED fresh
Tick == fresh' = FALSE /\ UNCHANGED stored
Next == Use \/ Tick

TypeOK == stored \in BOOLEAN /\ fresh \in BOOLEAN
====
