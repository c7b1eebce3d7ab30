---- MODULE Queue ----
EXTENDS Naturals, Sequences, TLC
CONSTANT a
VARIABLE q
Init == q = <<a, 2>>
MayBeEmpty == q \in {<<a>>, <<>>}
Next == q' = Tail(q)
Inv == Head(q) # 0
====
