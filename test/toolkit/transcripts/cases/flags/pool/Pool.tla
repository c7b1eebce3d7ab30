---- MODULE Pool ----
EXTENDS Naturals
CONSTANTS Workers, Limit, NULL, Cost
ASSUME Cost \in [Workers -> Nat]
VARIABLES owner, spent
vars == <<owner, spent>>

Init == owner = NULL /\ spent = 0
Take(w) == owner = NULL /\ spent + Cost[w] <= Limit /\ owner' = w /\ spent' = spent + Cost[w]
Release == owner # NULL /\ owner' = NULL /\ UNCHANGED spent
Refill == owner = NULL /\ spent > 0 /\ spent' = 0 /\ UNCHANGED owner
Next == (\E w \in Workers : Take(w)) \/ Release \/ Refill
Spec == Init /\ [][Next]_vars /\ WF_vars(Release)

Double(n) == 2 * n
Bounded == spent <= Limit
Thrifty == spent < Limit
Released == []<>(owner = NULL)
====
