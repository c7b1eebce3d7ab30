------------------------------- MODULE MCSplit -------------------------------
\* Named constant values for the finite models of Split. Each cfg selects the
\* ones it needs.
EXTENDS Split

ThreeDisks == {"a", "b", "c"}
FiveDisks == {"a", "b", "c", "d", "e"}
OneLeader == <<"a">>
TwoLeaders == <<"a", "b">>

NoWrites == {}
OneWrite == {"u"}
TwoWrites == {"u", "v"}
\* A value for PlaceOf: every write is to key hash 2, which moves to the child.
Upper == [w \in Writes |-> 2]

OneChild == {"x"}
TwoChildren == {"x", "y"}
ThreeChildren == {"x", "y", "z"}
\* Values for SplitAt and AskedFor. The splits for x and y compete in generation
\* 1, at key hashes 2 and 3. The split for z follows in generation 2.
Apart == [c \in Children |-> IF c = "y" THEN 3 ELSE 2]
InTurn == [c \in Children |-> IF c = "z" THEN 2 ELSE 1]

Nobody == {}
OuterDisks == {"b", "c", "d", "e"}
===============================================================================
