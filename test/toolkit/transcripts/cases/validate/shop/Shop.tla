---- MODULE Shop ----
EXTENDS Naturals
CONSTANT Stock
ASSUME Stock < 5
VARIABLES left, sold
Init == left = Stock /\ sold = {}
Buy(c) == left > 0 /\ left' = left - 1 /\ sold' = sold \cup {c}
Fill == left = 0 /\ left' = Stock /\ UNCHANGED sold
Next == (\E c \in {"ann", "bob", "cy"} : Buy(c)) \/ Fill
====
