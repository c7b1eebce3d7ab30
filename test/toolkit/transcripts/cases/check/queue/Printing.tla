---- MODULE Printing ----
EXTENDS TLC
CONSTANT a
VARIABLE q
Init == q = 0 /\ PrintT(<<"start", a>>)
Next == q' = q
Inv == Print("seen", TRUE)
====
