---------------------------- MODULE SmallHandover ----------------------------
(* A compact Paxos with a change of acceptors and delayed fsync, which      *)
(* validates LogMembershipRules. If slot 1 decides the value 0, the witness *)
(* c replaces b for slot 2. As in SmallPaxos, proposers and learners read   *)
(* the acceptors' state. An acceptance is durable at once.                  *)
EXTENDS LogMembershipRules

CONSTANTS Delaying, Restarting,  \* the nodes that delay their fsync, or restart
          Ballots, Slots, Values

VARIABLES proposed,  \* by ballot and slot, the proposed value or None
          accepted   \* by node and slot, the last accepted ballot or 0

history == <<longestApplied, chosen, memberships, configurations>>
observed == <<node, now, event, acknowledged, history>>
vars == <<observed, proposed, accepted>>

Persisted(s) == [promised |-> s.promised, base |-> 0, decided |-> s.decided]
Acceptors(isSwapped) == IF isSwapped THEN {"a", "c"} ELSE {"a", "b"}

\* Each node's state is in promised, decided and isSwapped.
Shown(n, s) ==
  LET known == {k \in Slots : \A j \in 1..k : s.decided[j] # None /\ (j < k => s.decided[j] # s.decided[k])}
  IN [promised |-> s.promised, base |-> 0, decided |-> s.decided, isSwapped |-> s.isSwapped,
      applied |-> SelectSeq([k \in 1..Cardinality(known) |-> s.decided[k]], LAMBDA v : v # 0),
      configIndex |-> IF s.isSwapped THEN 1 ELSE 0, voters |-> Acceptors(s.isSwapped), outgoingVoters |-> {},
      learners |-> {}, witnesses |-> IF s.isSwapped THEN {"c"} ELSE {},
      durable |-> IF n \in Delaying THEN s.durable ELSE Persisted(s)]

Init ==
  /\ LET empty == [promised |-> <<0>>, decided |-> [k \in Slots |-> None]]
     IN node = [n \in Nodes |-> Shown(n, [promised |-> empty.promised, decided |-> empty.decided,
                                          isSwapped |-> FALSE, durable |-> Persisted(empty)])]
  /\ now = 0 /\ event = [kind |-> "start", node |-> None] /\ acknowledged = {}
  /\ longestApplied = longestAppliedInit /\ chosen = chosenInit
  /\ memberships = membershipsInit /\ configurations = configurationsInit
  /\ proposed = [b \in Ballots |-> [k \in Slots |-> None]]
  /\ accepted = [n \in Nodes |-> [k \in Slots |-> 0]]

Observe(kind, n, s) ==
  /\ node' = [node EXCEPT ![n] = Shown(n, s)]
  /\ now' = now /\ event' = [kind |-> kind, node |-> n]
  /\ acknowledged' = acknowledged \cup {After.applied[i] : i \in 1..Len(After.applied)}
  /\ longestApplied' = longestAppliedNext /\ chosen' = chosenNext
  /\ memberships' = membershipsNext /\ configurations' = configurationsNext
  /\ UNCHANGED <<proposed, accepted>>

\* Two acceptors have one quorum. That of slot 2 is known once slot 1 is decided.
IsOpen(k) == k = 1 \/ chosen[1] # None
Quorum(k) == Acceptors(k > 1 /\ chosen[1] = 0)
HasPromised(n, b) == node[n].promised = <<b>> /\ node[n].durable.promised = <<b>>

Promise(n, b) == b > node[n].promised[1] /\ Observe("deliver", n, [node[n] EXCEPT !.promised = <<b>>])

Propose(b, k, v) ==
  /\ IsOpen(k) /\ proposed[b][k] = None
  /\ \A n \in Quorum(k) : HasPromised(n, b)
  /\ LET last == CHOOSE c \in {accepted[n][k] : n \in Quorum(k)} : \A n \in Quorum(k) : accepted[n][k] <= c
     IN IF last = 0 THEN TRUE ELSE v = proposed[last][k]
  /\ proposed' = [proposed EXCEPT ![b][k] = v]
  /\ UNCHANGED <<observed, accepted>>

Accept(n, b, k) ==
  /\ proposed[b][k] # None /\ n \in Quorum(k) /\ HasPromised(n, b)
  /\ accepted' = [accepted EXCEPT ![n][k] = b]
  /\ UNCHANGED <<observed, proposed>>

\* The witness learns only of the change that adds it, and of the slots after that.
Decide(n, b, k) == LET s == node[n]  value == proposed[b][k] IN
  /\ IsOpen(k) /\ s.decided[k] = None /\ \A m \in Quorum(k) : accepted[m][k] = b
  /\ n = "c" => s.isSwapped \/ (k = 1 /\ value = 0)
  /\ Observe("deliver", n, [s EXCEPT !.decided[k] = IF n = "c" THEN 0 ELSE value,
                                     !.isSwapped = @ \/ (k = 1 /\ value = 0)])

Flush(n) == LET s == node[n] IN s.durable # Persisted(s) /\ Observe("timer", n, [s EXCEPT !.durable = Persisted(s)])

Restart(n) == LET d == node[n].durable IN
  /\ node[n].promised # <<0>>
  /\ Observe("restart", n, [promised |-> d.promised, decided |-> d.decided, isSwapped |-> d.decided[1] = 0, durable |-> d])

Next ==
  \/ \E n \in Nodes, b \in Ballots : Promise(n, b) \/ \E k \in Slots : Accept(n, b, k) \/ Decide(n, b, k)
  \/ \E b \in Ballots, k \in Slots, v \in Values : Propose(b, k, v)
  \/ \E n \in Delaying : Flush(n)
  \/ \E n \in Restarting : Restart(n)

Spec == Init /\ [][Next]_vars

\* No step depends on the previous event.
WithoutEvent == <<node, acknowledged, history, proposed, accepted>>
=============================================================================
