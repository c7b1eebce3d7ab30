---- MODULE Channels ----
\* Nodes exchange values through a FIFO channel for each pair.
EXTENDS Naturals, Sequences
Nodes == 1..5
VARIABLES channel, last
Init == channel = [a \in Nodes |-> [b \in Nodes |-> <<>>]] /\ last = [n \in Nodes |-> 0]
Send(n, to, v) == to # n /\ channel' = [channel EXCEPT ![n][to] = Append(@, v)] /\ UNCHANGED last
Receive(n, from, v) ==
  /\ Len(channel[from][n]) > 0 /\ v = Head(channel[from][n])
  /\ channel' = [channel EXCEPT ![from][n] = Tail(@)] /\ last' = [last EXCEPT ![n] = v]
Next == \E n, other \in Nodes, v \in 1..4 : Send(n, other, v) \/ Receive(n, other, v)
Inv == \A n \in Nodes : last[n] \in 0..4
====
