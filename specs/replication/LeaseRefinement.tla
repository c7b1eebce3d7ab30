--------------------------- MODULE LeaseRefinement --------------------------
(***************************************************************************)
(* Replication implements LeaseCore, and a replica that serves in          *)
(* Replication also serves in the core.  The core's OneServingLeaderInv    *)
(* therefore implies that of Replication.                                  *)
(*                                                                         *)
(* The core is proved for every size, but this mapping is only             *)
(* model-checked.  It needs no history variables.  Steps that change only  *)
(* logs and client calls are stuttering steps of the core.                 *)
(***************************************************************************)
EXTENDS Replication

ASSUME Lease > 0

Longest(S) == Max({0} \cup {g.left : g \in S})

\* A grant to ballot 0, recorded at a restart, applies to every ballot.
TimeLeft(S, b) == Longest({g \in S : g.bal \in {0, b}})
TimersOf(sets) == [r \in Replica |-> [b \in Ballot |-> TimeLeft(sets[r], b)]]

\* Grants are in msgs only while their ballot leads.
Offered(r, q) ==
  Max({held[r][q]} \cup
      {m.left : m \in {n \in msgs : /\ n.type = "grant"
                                    /\ n.bal = ballot[r] /\ n.from = q}})

AwaitingFsync ==
  UNION {UNION {unsynced[r][i].send : i \in DOMAIN unsynced[r]} : r \in Replica}

\* A promise stays in msgs throughout its election, even once it is counted.
OpenPromises ==
  {m \in msgs \cup AwaitingFsync :
     m.type = "promise" /\ phase[Owner[m.bal]] = "candidate" /\ Useful(m)}

CorePromise(m) ==
  [from |-> m.from, bal |-> m.bal,
   grants |-> [b \in Ballot |-> IF b < m.bal THEN TimeLeft(m.grants, b) ELSE 0]]

Majorities == {Q \in SUBSET Replica : IsQuorum(Q, Replica)}

\* Replication allows a clock to miss Drift ticks in a whole behaviour.  That is
\* the special case of the core in which a new grant restores no slack.
LeaseCoreBar == INSTANCE LeaseCore WITH
  Quorums <- Majorities,
  synced <- [q \in Replica |-> Durable(q).promised],
  granted <- TimersOf(grants),
  promises <- {CorePromise(m) : m \in OpenPromises},
  waits <- TimersOf(waits),
  offered <- [r \in Replica |-> [q \in Replica |-> Offered(r, q)]],
  slack <- [r \in Replica |-> [q \in Replica |-> Drift - missed[r]]]

\* TLC does not check the assumptions of an instantiated module.
ASSUME LeaseCoreBar!Assumptions

LeaseCoreSpec == LeaseCoreBar!Spec

ServingInv == \A r \in Replica : Serving(r) => LeaseCoreBar!Serving(r)
=============================================================================
