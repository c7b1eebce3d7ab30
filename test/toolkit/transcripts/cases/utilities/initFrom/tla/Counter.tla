---- MODULE Counter ----
EXTENDS Steps
CONSTANT Limit
VARIABLE count
Init == count = 0
Add(new) == count + new <= Limit /\ count' = count + new
Reset == count = Limit /\ count' = 0
Next == Reset \/ \E step \in Sizes : Add(step)
====
