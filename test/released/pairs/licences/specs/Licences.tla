---- MODULE Licences ----
EXTENDS Naturals
CONSTANT Total
VARIABLE used

Init == used = 0
CheckOut == used < Total /\ used' = used + 1
CheckIn == used > 0 /\ used' = used - 1
Next == CheckOut \/ CheckIn

WithinTotal == used \in 0..Total
====
