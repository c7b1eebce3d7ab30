----------------------------- MODULE MCPaxosGroup -----------------------------
(***************************************************************************)
(* The finite models of PaxosGroup. In each, the storage replicas a, b and *)
(* c form the first epoch, a leads it, and the log replica d replaces c.   *)
(* The cfgs set Rounds to 10, so ballot 21 is round 1 of epoch 2.          *)
(*                                                                         *)
(* A swap and the election after it take some 20 steps, so a model that    *)
(* adds another feature is too large to replay whole. Each listed model    *)
(* therefore follows a schedule: a state constraint that orders some       *)
(* milestones, and lets the other steps interleave. Its goals show that    *)
(* the schedule gets to its end. Replay also compares every step that      *)
(* leaves the schedule. The generated models and the guided walks have no  *)
(* schedule.                                                               *)
(***************************************************************************)
EXTENDS PaxosGroup

\* Sets of replicas.
NoReplicas == {}
OnlyA == {"a"}
OnlyC == {"c"}
OnlyD == {"d"}
AAndB == {"a", "b"}
AAndD == {"a", "d"}
ABC == {"a", "b", "c"}
ABCD == {"a", "b", "c", "d"}

\* The value for Zone: d is in the zone of the member that it replaces.
ThreeZones == [r \in Replica |->
  CASE r = "a" -> "z1" [] r = "b" -> "z2" [] OTHER -> "z3"]

\* The value for Plan.
ReplaceCWithD == [p \in {"swap"} |-> [epoch |-> 1, members |-> {"a", "b", "d"}]]

\* The value for Owner: in each epoch, odd rounds belong to a and even ones to b.
OwnersAAndB == [b \in Ballot |-> IF b % 2 = 1 THEN "a" ELSE "b"]

\* Values for Cut.
NoCut == {}
\* a and b cannot communicate, so every quorum of epoch 2 includes d.
CutAB == {<<"a", "b">>, <<"b", "a">>}
\* a never receives from b.
CutBToA == {<<"b", "a">>}
\* All links to and from c are broken, as if it had failed.
IsolateC == {"c"} \X Replica \cup Replica \X {"c"}

\* The value for Op. All calls use one key. cas2 expects the value that put1
\* writes, and cas1 expects the key to be absent.
OpByCallName == [c \in Call |->
  [kind |-> CASE c \in {"put1", "put2"} -> "put"
              [] c \in {"cas1", "cas2"} -> "cas"
              [] c = "delete1" -> "delete"
              [] c \in {"read1", "read2"} -> "read"
              [] c = "eventual1" -> "eventual",
   key |-> "k",
   expected |-> IF c = "cas2" THEN "put1" ELSE None]]

-------------------------------------------------------------------------------
(* The terms of schedules *)

\* A milestone is a condition that stays true once it holds. None is reached
\* before the one that precedes it.
InOrder(milestones) ==
  \A i \in 2 .. Len(milestones) : milestones[i] => milestones[i - 1]

IsInvoked(c) == calls[c].status # "idle"
HasReturned(c) == calls[c].status \in {"ok", "failed", "unknown"}
IsLogged(r, command) == \E n \in DOMAIN log[r] : log[r][n] = command
IsCommitted(command) == \E n \in DOMAIN lin : lin[n] = command
IsInNetwork(type) == \E m \in msgs : m.type = type

\* No leader of epoch 2 retransmits its prepare once it has committed a slot.
NoLatePrepare ==
  \A m \in msgs :
    m.type = "prepare" /\ EpochOf(m.bal) = 2 => m.commit = opened[Owner[m.bal]]

\* The leader r has committed its whole log, and has a lease, by the votes of
\* itself and d alone.
ReliesOnLogReplica(r) ==
  /\ Holders(r, Len(log[r])) = {r, "d"}
  /\ commit[r] = Len(log[r])
  /\ {q \in Replica : held[r][q] > 0} = {r, "d"}

\* In this step, read c returns `value`.
Reads(c, value) ==
  ~HasReturned(c) /\ calls'[c].status = "ok" /\ calls'[c].value = value

-------------------------------------------------------------------------------
(* Swap *)

\* c crashes for good. a proposes a write and then the swap, and commits them
\* with b. b then falls behind, so that epoch 2 depends on d.
SwapSchedule ==
  /\ InOrder(<<crashes = 1, IsInvoked("put1"), IsLogged("a", "put1"),
               IsLogged("a", "swap"), IsInvoked("read1"), epoch["a"] = 2>>)
  /\ crashes = 1 => ~alive["c"]
  /\ epoch["b"] = 1
  /\ promised["a"] = 21 => HasReturned("put1")
  /\ NoLatePrepare

\* A strong read returns the acknowledged write, through the log replica's vote.
ReadsThroughLogReplica ==
  /\ calls["put1"].status = "ok"
  /\ ReliesOnLogReplica("a")
  /\ Reads("read1", "put1")
===============================================================================
