---- MODULE Job ----
CONSTANT Workers
VARIABLE worker

Init == worker = "none"
Claim(w) == worker = "none" /\ worker' = w
Release(w) == worker = w /\ worker' = "none"
Next == \E w \in Workers : Claim(w) \/ Release(w)

TypeOK == worker \in Workers \cup {"none"}
====
