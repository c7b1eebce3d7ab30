---- MODULE Routes ----
CONSTANT Regions
VARIABLES target, spare

Init == target = "none" /\ spare = "west"
Drain == target = "none" /\ target' = "drained" /\ UNCHANGED spare
Route(r) == target = "none" /\ target' = r /\ spare' = r
Reset == target # "none" /\ target' = "none" /\ spare' = "west"
Next == Drain \/ Reset \/ \E r \in Regions : Route(r)

SpareIsKnown == spare \in Regions
====
