---- MODULE Requests ----
\* Nodes send each other numbered requests through a set, from which a receiver removes them.
EXTENDS Naturals
Nodes == 1..5
VARIABLES net, next, open
Init == net = {} /\ next = [n \in Nodes |-> 1] /\ open = [n \in Nodes |-> 0]
Ask(n, to, id) ==
  /\ to # n /\ open[n] < 3 /\ id = next[n]
  /\ net' = net \cup {[type |-> "ask", from |-> n, to |-> to, id |-> id]}
  /\ next' = [next EXCEPT ![n] = @ + 1] /\ open' = [open EXCEPT ![n] = @ + 1]
Answer(n, from, id) ==
  /\ \E m \in net : /\ m.type = "ask" /\ m.to = n /\ m.from = from /\ m.id = id
                    /\ net' = (net \ {m}) \cup {[type |-> "answer", from |-> n, to |-> from, id |-> id]}
  /\ UNCHANGED <<next, open>>
Finish(n, m) ==
  /\ m.type = "answer" /\ m.to = n /\ net' = net \ {m}
  /\ open' = [open EXCEPT ![n] = @ - 1] /\ UNCHANGED next
Next == \E n \in Nodes : \/ \E to \in Nodes : Ask(n, to, next[n])
                         \/ \E from \in Nodes, id \in 1..200 : Answer(n, from, id)
                         \/ \E m \in net : Finish(n, m)
Inv == \A m \in net : m.from # m.to
====
