---- MODULE Dial ----
EXTENDS Naturals
CONSTANT Top
VARIABLE level
Init == level = 0
Raise == level < 2 /\ level' = level + 1
Reset == level = Top /\ level' = 0
Next == Raise \/ Reset
Spec == Init /\ [][Next]_level /\ WF_level(Next)
TypeOK == level \in 0..2
Low == level < 2
Overflows == <>(level = 3)
Narrow == Spec /\ []Low
====
