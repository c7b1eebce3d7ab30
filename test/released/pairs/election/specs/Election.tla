---- MODULE Election ----
CONSTANT Regions
VARIABLES primary, open

Init == primary = "west" /\ open = FALSE
Open == ~open /\ open' = TRUE /\ UNCHANGED primary
Elect == open /\ primary' = "west" /\ open' = FALSE
Next == Open \/ Elect

PrimaryIsKnown == primary \in Regions
====
