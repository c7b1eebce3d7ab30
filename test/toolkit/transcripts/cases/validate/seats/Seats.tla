---- MODULE Seats ----
EXTENDS Naturals, FiniteSets
CONSTANTS Guests, Barred, Seats, Limit
VARIABLE seated
Init == seated = {}
Sit(g) ==
  /\ g \notin seated \cup Barred
  /\ Cardinality(seated) < Limit
  /\ Cardinality(seated) < Cardinality(Seats)
  /\ seated' = seated \cup {g}
Leave(g) == g \in seated /\ seated' = seated \ {g}
Next == \E g \in Guests : Sit(g) \/ Leave(g)
Spec == Init /\ [][Next]_seated /\ WF_seated(Next)
Two == 2
Used == <>(seated # {}) /\ ~[](seated = {})
StaysSeated == [](seated # {} => [](seated # {}))
====
