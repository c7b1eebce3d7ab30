---- MODULE Ballots ----
EXTENDS Naturals, FiniteSets
CONSTANTS Nodes, Candidates, None
VARIABLES vote, granted, asked, msgs
vars == <<vote, granted, asked, msgs>>

Message(type, from, to) == [type |-> type, from |-> from, to |-> to]

Init ==
  /\ vote = [n \in Nodes |-> None]
  /\ granted = [c \in Candidates |-> {}]
  /\ asked = {}
  /\ msgs = {}

Ask(c, n) ==
  /\ <<c, n>> \notin asked
  /\ asked' = asked \cup {<<c, n>>}
  /\ msgs' = msgs \cup {Message("ask", c, n)}
  /\ UNCHANGED <<vote, granted>>

OnAsk(m) ==
  /\ m.type = "ask"
  /\ IF vote[m.to] = None
       THEN /\ vote' = [vote EXCEPT ![m.to] = m.from]
            /\ msgs' = (msgs \ {m}) \cup {Message("grant", m.to, m.from)}
       ELSE msgs' = msgs \ {m} /\ UNCHANGED vote
  /\ UNCHANGED <<granted, asked>>

OnGrant(m) ==
  /\ m.type = "grant"
  /\ granted' = [granted EXCEPT ![m.to] = @ \cup {m.from}]
  /\ msgs' = msgs \ {m}
  /\ UNCHANGED <<vote, asked>>

Receive(m) == OnAsk(m) \/ OnGrant(m)
Finished == msgs = {} /\ asked = Candidates \X Nodes /\ UNCHANGED vars
Next == (\E c \in Candidates, n \in Nodes : Ask(c, n)) \/ (\E m \in msgs : Receive(m)) \/ Finished

TypeOK == vote \in [Nodes -> Candidates \cup {None}]
OneWinner == Cardinality({c \in Candidates : 2 * Cardinality(granted[c]) > Cardinality(Nodes)}) <= 1
====
