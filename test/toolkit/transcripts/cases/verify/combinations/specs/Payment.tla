---- MODULE Payment ----
EXTENDS Naturals, FiniteSets, TLC
CONSTANTS Retries, Servers, Lossy, Ticks
ASSUME Retries <= 2
VARIABLES sent, pending, charged, clock
vars == <<sent, pending, charged, clock>>
Init == sent = 1 /\ pending = TRUE /\ charged = {} /\ clock = 0
\* The bug: each server recognizes only the requests that it has charged itself.
Charge(s) == pending /\ pending' = FALSE /\ charged' = charged \cup {s} /\ UNCHANGED <<sent, clock>>
Retry(lost) == /\ lost /\ ~pending /\ sent <= Retries
               /\ sent' = sent + 1 /\ pending' = TRUE /\ UNCHANGED <<charged, clock>>
Tick == clock < Ticks /\ clock' = clock + 1 /\ UNCHANGED <<sent, pending, charged>>
Next == (\E s \in Servers : Charge(s)) \/ (\E lost \in {Lossy} : Retry(lost)) \/ Tick
Spec == Init /\ [][Next]_vars
ChargedOnce == Cardinality(charged) <= 1
Never == 0
Undefined == <<1>>[2]
====
