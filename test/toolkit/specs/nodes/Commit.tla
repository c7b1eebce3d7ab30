---- MODULE Commit ----
\* Two-phase commit of one transaction after another. Messages stay in their set for ever.
EXTENDS Naturals
Workers == 2..5
VARIABLES msgs, current, phase
Init == msgs = {} /\ current = [n \in 1..5 |-> 1] /\ phase = [n \in 1..5 |-> "idle"]
Send(type, t, from) == msgs' = msgs \cup {[type |-> type, t |-> t, from |-> from]}
Has(type, t, from) == [type |-> type, t |-> t, from |-> from] \in msgs
Start(n) == phase[n] = "idle" /\ phase' = [phase EXCEPT ![n] = "busy"] /\ UNCHANGED current
End(n) == /\ phase[n] = "busy" /\ phase' = [phase EXCEPT ![n] = "idle"]
          /\ current' = [current EXCEPT ![n] = @ + 1]
Prepare(n, t) == Start(n) /\ Send("prepare", t, n)
Yes(n, t) == Start(n) /\ Has("prepare", t, 1) /\ Send("yes", t, n)
DoCommit(n, t) == End(n) /\ (\A w \in Workers : Has("yes", t, w)) /\ Send("commit", t, n)
DoAbort(n, t) == End(n) /\ Send("abort", t, n)
Learn(n, t, committed) ==
  End(n) /\ Has(IF committed THEN "commit" ELSE "abort", t, 1) /\ UNCHANGED msgs
Next == \/ Prepare(1, current[1]) \/ DoCommit(1, current[1]) \/ DoAbort(1, current[1])
        \/ \E n \in Workers : Yes(n, current[n]) \/ \E c \in BOOLEAN : Learn(n, current[n], c)
Inv == \A w \in Workers : current[w] <= current[1]
====
