---- MODULE Job ----
CONSTANT Busy
VARIABLE state
Init == state = "idle"
Start == state = "idle" /\ state' = Busy
Finish == state = Busy /\ state' = "idle"
Next == Start \/ Finish
NeverPaused == state # "paused"
====
