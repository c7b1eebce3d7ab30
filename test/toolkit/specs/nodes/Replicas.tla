---- MODULE Replicas ----
\* Backups copy the log of node 1, which they read directly. There are no messages.
EXTENDS Naturals, Sequences
Backups == 2..5
VARIABLES log, committed
Init == log = [n \in 1..5 |-> <<>>] /\ committed = 0
Write(n, v) == log' = [log EXCEPT ![n] = Append(@, v)] /\ UNCHANGED committed
Copy(n, v) == /\ Len(log[n]) < Len(log[1]) /\ v = log[1][Len(log[n]) + 1]
              /\ log' = [log EXCEPT ![n] = Append(@, v)] /\ UNCHANGED committed
Advance(n, i) == (\A b \in Backups : Len(log[b]) >= i) /\ committed' = i /\ UNCHANGED log
Next == \/ \E v \in 1..4 : Write(1, v) \/ \E n \in Backups : Copy(n, v)
        \/ Advance(1, committed + 1)
Inv == committed <= Len(log[1])
====
