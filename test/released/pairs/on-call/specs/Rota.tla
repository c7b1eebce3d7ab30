---- MODULE Rota ----
CONSTANT Doctors
VARIABLE onCall

Init == onCall = Doctors
Leave(d) == d \in onCall /\ onCall # {d} /\ onCall' = onCall \ {d}
Join(d) == d \notin onCall /\ onCall' = onCall \cup {d}
Next == \E d \in Doctors : Leave(d) \/ Join(d)

Covered == onCall # {}
====
