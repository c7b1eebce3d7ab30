---- MODULE Mutex ----
\* Nodes share a lock, and nothing in their logs says who had it first.
EXTENDS Naturals
Nodes == 1..5
VARIABLES holder, pc, entries, total
Init == holder = 0 /\ pc = [n \in Nodes |-> "idle"] /\ entries = [n \in Nodes |-> 0] /\ total = 0
Request(n) == pc[n] = "idle" /\ pc' = [pc EXCEPT ![n] = "asked"] /\ UNCHANGED <<holder, entries, total>>
Acquire(n) == /\ pc[n] = "asked" /\ holder = 0 /\ holder' = n
              /\ pc' = [pc EXCEPT ![n] = "idle"] /\ UNCHANGED <<entries, total>>
Write(n) == /\ holder = n /\ total' = total + 1
            /\ entries' = [entries EXCEPT ![n] = @ + 1] /\ UNCHANGED <<holder, pc>>
Release(n) == holder = n /\ holder' = 0 /\ UNCHANGED <<pc, entries, total>>
Next == \E n \in Nodes : Request(n) \/ Acquire(n) \/ Write(n) \/ Release(n)
Inv == \A n \in Nodes : entries[n] <= total
====
