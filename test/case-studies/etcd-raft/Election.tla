------------------------------ MODULE Election ------------------------------
(***************************************************************************)
(* Leader election in Raft, with restarts, over a network that delays,     *)
(* reorders and loses messages (a lost message is one never received).     *)
(*                                                                         *)
(* Log replication is omitted: no append or heartbeat is ever delivered,   *)
(* which a lossy network permits.  A new leader still appends an entry to  *)
(* its own log, so the rule that a candidate's log must be up to date is   *)
(* exercised.  Logs that end in the same term are then equal, and only     *)
(* that term is modelled.  PreVote, CheckQuorum and membership changes are *)
(* omitted too.                                                            *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
  Size,    \* the nodes are 1..Size
  MaxTerms \* node n campaigns only for terms up to MaxTerms[n]

Nodes == 1..Size
None == 0

VARIABLES
  term,     \* each node's current term
  vote,     \* whom it voted for in that term, or None
  lastTerm, \* the term of its last log entry
  role,     \* "follower", "candidate" or "leader"
  granted,  \* the votes for a candidate
  rejected, \* the votes against it
  msgs      \* the messages in flight

vars == <<term, vote, lastTerm, role, granted, rejected, msgs>>

IsQuorum(voters) == 2 * Cardinality(voters) > Size

Message(type, from, to, t, logTerm) ==
  [type |-> type, from |-> from, to |-> to, term |-> t, logTerm |-> logTerm]

Init ==
  /\ term = [n \in Nodes |-> 0]
  /\ vote = [n \in Nodes |-> None]
  /\ lastTerm = [n \in Nodes |-> 0]
  /\ role = [n \in Nodes |-> "follower"]
  /\ granted = [n \in Nodes |-> {}]
  /\ rejected = [n \in Nodes |-> {}]
  /\ msgs = {}

(* Node n takes a role.  Only a candidate has votes to count. *)
Become(n, r, for, against) ==
  /\ role' = [role EXCEPT ![n] = r]
  /\ granted' = [granted EXCEPT ![n] = for]
  /\ rejected' = [rejected EXCEPT ![n] = against]

(* The election timer of n fires. *)
Campaign(n) ==
  /\ role[n] # "leader"
  /\ term[n] < MaxTerms[n]
  /\ term' = [term EXCEPT ![n] = @ + 1]
  /\ vote' = [vote EXCEPT ![n] = n]
  /\ Become(n, "candidate", {n}, {})
  /\ msgs' = msgs \cup {Message("request", n, to, term[n] + 1, lastTerm[n]) : to \in Nodes \ {n}}
  /\ UNCHANGED lastTerm

(* Node n loses everything but its term, vote and log. *)
Restart(n) ==
  /\ Become(n, "follower", {}, {})
  /\ UNCHANGED <<term, vote, lastTerm, msgs>>

Ignore(m) ==
  /\ msgs' = msgs \ {m}
  /\ UNCHANGED <<term, vote, lastTerm, role, granted, rejected>>

Answer(m) ==
  LET n == m.to
      isNewer == m.term > term[n]
      voted == IF isNewer THEN None ELSE vote[n]
      grants == voted \in {None, m.from} /\ m.logTerm >= lastTerm[n]
  IN /\ term' = [term EXCEPT ![n] = m.term]
     /\ vote' = [vote EXCEPT ![n] = IF grants THEN m.from ELSE voted]
     /\ IF isNewer THEN Become(n, "follower", {}, {}) ELSE UNCHANGED <<role, granted, rejected>>
     /\ msgs' = (msgs \ {m}) \cup {Message(IF grants THEN "grant" ELSE "reject", n, m.from, m.term, 0)}
     /\ UNCHANGED lastTerm

Count(m) ==
  LET n == m.to
      for == granted[n] \cup IF m.type = "grant" THEN {m.from} ELSE {}
      against == rejected[n] \cup IF m.type = "reject" THEN {m.from} ELSE {}
  IN /\ CASE IsQuorum(for) -> Become(n, "leader", {}, {})
          [] ~IsQuorum(Nodes \ against) -> Become(n, "follower", {}, {})
          [] OTHER -> Become(n, "candidate", for, against)
     /\ lastTerm' = [lastTerm EXCEPT ![n] = IF IsQuorum(for) THEN term[n] ELSE @]
     /\ msgs' = msgs \ {m}
     /\ UNCHANGED <<term, vote>>

(* A response has the term of its request, so it is never newer than its recipient. *)
Receive(m) ==
  IF m.term < term[m.to] THEN Ignore(m)
  ELSE IF m.type = "request" THEN Answer(m)
  ELSE IF role[m.to] = "candidate" THEN Count(m)
  ELSE Ignore(m)

Next ==
  \/ \E n \in Nodes : Campaign(n) \/ Restart(n)
  \/ \E m \in msgs : Receive(m)

Spec == Init /\ [][Next]_vars

(* No two nodes win the same term.  A winner's log records it, even across a restart. *)
ElectionSafetyInv ==
  \A a, b \in Nodes : a # b /\ lastTerm[a] > 0 => lastTerm[a] # lastTerm[b]

(* Two rivals compete for term 1, and one of them may go on to term 2. *)
Rivals == <<2, 1, 0>>
=============================================================================
