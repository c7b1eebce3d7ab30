---- MODULE Seat ----
CONSTANT Guests
VARIABLE seated
Init == seated = {}
Enter(g) == g \notin seated /\ seated' = seated \cup {g}
Leave(g) == g \in seated /\ seated' = seated \ {g}
Next == \E g \in Guests : Enter(g) \/ Leave(g)
TypeOK == seated \subseteq Guests
====
