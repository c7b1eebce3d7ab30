---- MODULE Election ----
\* Raft's election, with a bag of messages. The reduction was not tuned on this spec.
EXTENDS Naturals, FiniteSets, TLC
Nodes == 1..5
VARIABLES bag, term, role, votedFor, votes
With(m, b) == IF m \in DOMAIN b THEN [b EXCEPT ![m] = @ + 1] ELSE b @@ (m :> 1)
Without(m, b) == [b EXCEPT ![m] = @ - 1]
Init == /\ bag = [m \in {} |-> 0] /\ term = [n \in Nodes |-> 0] /\ votedFor = [n \in Nodes |-> 0]
        /\ role = [n \in Nodes |-> "follower"] /\ votes = [n \in Nodes |-> {}]
Timeout(n, t) ==
  /\ t % 5 = n - 1 /\ term' = [term EXCEPT ![n] = t] /\ role' = [role EXCEPT ![n] = "candidate"]
  /\ votedFor' = [votedFor EXCEPT ![n] = n] /\ votes' = [votes EXCEPT ![n] = {n}] /\ UNCHANGED bag
Canvass(n, to) ==
  /\ role[n] = "candidate" /\ to \notin votes[n]
  /\ bag' = With([type |-> "ask", from |-> n, to |-> to, term |-> term[n]], bag)
  /\ UNCHANGED <<term, role, votedFor, votes>>
Grant(n, m) ==
  /\ m.type = "ask" /\ m.to = n /\ bag[m] > 0
  /\ m.term > term[n] \/ (m.term = term[n] /\ votedFor[n] \in {0, m.from})
  /\ term' = [term EXCEPT ![n] = m.term] /\ role' = [role EXCEPT ![n] = "follower"]
  /\ votedFor' = [votedFor EXCEPT ![n] = m.from] /\ UNCHANGED votes
  /\ bag' = With([type |-> "vote", from |-> n, to |-> m.from, term |-> m.term], Without(m, bag))
Count(n, m) ==
  /\ m.type = "vote" /\ m.to = n /\ bag[m] > 0 /\ bag' = Without(m, bag)
  /\ votes' = IF m.term = term[n] THEN [votes EXCEPT ![n] = @ \cup {m.from}] ELSE votes
  /\ UNCHANGED <<term, role, votedFor>>
Lead(n) == /\ role[n] = "candidate" /\ Cardinality(votes[n]) >= 3
           /\ role' = [role EXCEPT ![n] = "leader"] /\ UNCHANGED <<bag, term, votedFor, votes>>
Next == \E n \in Nodes : \/ \E d \in 1..5 : Timeout(n, term[n] + d)
                         \/ Lead(n) \/ \E to \in Nodes : Canvass(n, to)
                         \/ \E m \in DOMAIN bag : Grant(n, m) \/ Count(n, m)
Inv == \A a, b \in Nodes : role[a] = "leader" /\ role[b] = "leader" /\ term[a] = term[b] => a = b
====
