----------------------------- MODULE TokenFleet -----------------------------
(***************************************************************************)
(* The token servers of one table. GlobalAdmission has a single server,    *)
(* and says what routers do with its grants. Here several servers each     *)
(* keep a level of the table's bucket in memory, and any of them may grant *)
(* at any time. That covers routers whose rings differ, and those that     *)
(* fall back to another server or return from it. TokenRing says which     *)
(* server a router asks.                                                   *)
(*                                                                         *)
(* A server reports its grants to the others, which deduct them from their *)
(* own levels. A server that restarts has lost its level. It grants        *)
(* nothing until another reports one, or until it has waited in vain. A    *)
(* router also reports the level that it last saw, however long ago, but   *)
(* that can only lower a server's level.                                   *)
(*                                                                         *)
(* WindowInv is the bound that holds: the grants exceed those of a single  *)
(* server only by what some server has not heard of.                       *)
(*                                                                         *)
(* Omitted:                                                                *)
(* - Reports in flight. A report arrives at once or never, so the delay of *)
(*   a real one counts as time for which its grants are unreported.        *)
(* - Lost capacity. Nothing here bounds a level from below.                *)
(* - Tokens that routers return, and changes of the rate.                  *)
(* - Routers that reach no server. They spend from an estimate, to which   *)
(*   this bound does not apply.                                            *)
(* - Servers that join or leave. One that joins is one that restarts, and  *)
(*   one that leaves gets reports for as long as it runs.                  *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANTS
  Servers,       \* the names of the token servers
  Rate,          \* the table's provisioned tokens per time unit
  BucketCap,     \* the capacity of the bucket
  Chunk,         \* the maximum number of tokens in one grant
  ReportAt,      \* a server with this many unreported tokens must report them
  OverdraftMax,  \* a level never falls further below zero
  FaultsMax      \* bounds the faults of a model

\* The most tokens that the other servers can have granted without a report.
UnreportedMax == (Cardinality(Servers) - 1) * (ReportAt - 1 + Chunk)

ASSUME LimitsAssumption ==
  /\ Rate >= 1 /\ BucketCap >= 1 /\ Chunk >= 1 /\ ReportAt >= 1
  /\ OverdraftMax >= 0

VARIABLES
  level,       \* [Servers -> -OverdraftMax..BucketCap]
  unreported,  \* [Servers -> Nat]: the tokens granted since the last report
  isGranter,   \* [Servers -> BOOLEAN]: it knows of no later grant than its own
  isLearning,  \* [Servers -> BOOLEAN]: it has restarted, and has no level yet
  faults,      \* the restarts so far, and the reports not deducted in full
  spent,       \* history variable: the maximum, over all time windows that end
               \* now, of the tokens granted in the window minus Rate times its
               \* length
  unheard      \* history variable: the tokens of which faults have kept some
               \* server from hearing

vars == <<level, unreported, isGranter, isLearning, faults, spent, unheard>>

Min(a, b) == IF a < b THEN a ELSE b
Max(a, b) == IF a > b THEN a ELSE b

TypeOK ==
  /\ level \in [Servers -> -OverdraftMax..BucketCap]
  /\ unreported \in [Servers -> 0..(ReportAt - 1 + Chunk)]
  /\ isGranter \in [Servers -> BOOLEAN]
  /\ isLearning \in [Servers -> BOOLEAN]
  /\ faults \in 0..FaultsMax
  /\ spent \in Nat
  /\ unheard \in Nat

Init ==
  /\ level = [s \in Servers |-> BucketCap]
  /\ unreported = [s \in Servers |-> 0]
  /\ isGranter = [s \in Servers |-> FALSE]
  /\ isLearning = [s \in Servers |-> FALSE]
  /\ faults = 0
  /\ spent = 0
  /\ unheard = 0

-----------------------------------------------------------------------------
MustReport(s) == unreported[s] >= ReportAt

\* Server s grants a chunk to some router, or as much as it has.
Grant(s) ==
  /\ ~isLearning[s]
  /\ ~MustReport(s)
  /\ level[s] > 0
  /\ LET amount == Min(Chunk, level[s]) IN
       /\ level' = [level EXCEPT ![s] = @ - amount]
       /\ unreported' = [unreported EXCEPT ![s] = @ + amount]
       /\ spent' = spent + amount
  /\ isGranter' = [isGranter EXCEPT ![s] = TRUE]
  /\ UNCHANGED <<isLearning, faults, unheard>>

(***************************************************************************)
(* A router tells server s the level that it last saw at another server.   *)
(* That may be any level, because the router may have been idle since.     *)
(***************************************************************************)
Observe(s, seen) ==
  /\ ~isLearning[s]
  /\ level' = [level EXCEPT ![s] = Min(@, seen)]
  /\ UNCHANGED <<unreported, isGranter, isLearning, faults, spent, unheard>>

\* A full level with no grant to report is what every server assumes anyway.
HasNews(s) == level[s] < BucketCap \/ unreported[s] > 0

(***************************************************************************)
(* A server that only follows another's grants reports a copy. That fills  *)
(* in a missing level, but lowers no other, or a level that is too low     *)
(* would circulate among the servers.                                      *)
(***************************************************************************)
IsCopy(s) == ~isGranter[s] /\ unreported[s] = 0

\* The level of server t once it has received a report of s.
ReceiveReport(t, s) ==
  IF IsCopy(s) /\ level[t] < BucketCap THEN level[t]
  ELSE Max(-OverdraftMax, Min(level[t] - unreported[s], level[s]))

\* Server s reports its level and its latest grants, and `receivers` get that.
Deliver(s, receivers) ==
  /\ HasNews(s)
  /\ level' = [t \in Servers |->
                 IF t \in receivers THEN ReceiveReport(t, s) ELSE level[t]]
  /\ unreported' = [unreported EXCEPT ![s] = 0]
  /\ isGranter' = [t \in Servers |->
                     isGranter[t] /\ ~(t \in receivers /\ unreported[s] > 0)]
  /\ isLearning' = [t \in Servers |-> isLearning[t] /\ t \notin receivers]
  /\ UNCHANGED spent

\* Some server will never deduct the unreported grants of s.
Fault(s) ==
  /\ faults < FaultsMax
  /\ faults' = faults + 1
  /\ unheard' = unheard + unreported[s]

\* A report that would overdraw a level too far counts as a lost one.
Report(s) ==
  /\ Deliver(s, Servers \ {s})
  /\ IF \E t \in Servers \ {s} : level[t] - unreported[s] < -OverdraftMax
     THEN Fault(s) ELSE UNCHANGED <<faults, unheard>>

\* A report of s does not reach t.
LoseReport(s, t) ==
  /\ s # t
  /\ Deliver(s, Servers \ {s, t})
  /\ Fault(s)

\* Server s loses its state, with the grants that it has not reported.
Restart(s) ==
  /\ Fault(s)
  /\ level' = [level EXCEPT ![s] = BucketCap]
  /\ unreported' = [unreported EXCEPT ![s] = 0]
  /\ isGranter' = [isGranter EXCEPT ![s] = FALSE]
  /\ isLearning' = [isLearning EXCEPT ![s] = TRUE]
  /\ UNCHANGED spent

(***************************************************************************)
(* Server s stops waiting for a level, and begins with a full bucket. That *)
(* is right if another server has kept its level, and has no news. If none *)
(* has, or its reports have not arrived, s may miss a whole bucket.        *)
(***************************************************************************)
StopLearning(s) ==
  /\ isLearning[s]
  /\ isLearning' = [isLearning EXCEPT ![s] = FALSE]
  /\ unheard' = IF \E t \in Servers : ~isLearning[t] /\ ~HasNews(t)
                THEN unheard ELSE unheard + BucketCap + OverdraftMax
  /\ UNCHANGED <<level, unreported, isGranter, faults, spent>>

\* One time unit passes, and every server refills its level.
Advance ==
  /\ level' = [s \in Servers |-> Min(BucketCap, level[s] + Rate)]
  /\ spent' = Max(0, spent - Rate)
  /\ UNCHANGED <<unreported, isGranter, isLearning, faults, unheard>>

Next ==
  \/ \E s \in Servers : Grant(s)
  \/ \E s \in Servers, seen \in 0..BucketCap : Observe(s, seen)
  \/ \E s \in Servers : Report(s)
  \/ \E s \in Servers, t \in Servers : LoseReport(s, t)
  \/ \E s \in Servers : Restart(s)
  \/ \E s \in Servers : StopLearning(s)
  \/ Advance

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
RECURSIVE UnreportedOf(_)
UnreportedOf(S) ==
  IF S = {} THEN 0
  ELSE LET s == CHOOSE s \in S : TRUE IN unreported[s] + UnreportedOf(S \ {s})

\* A single server would have BucketCap - spent tokens. No server has more,
\* apart from the grants of which it has not heard.
LevelInv ==
  \A s \in Servers :
    ~isLearning[s] =>
      level[s] <= BucketCap - spent + unheard + UnreportedOf(Servers \ {s})

\* In t time units, all servers together grant at most Rate * t, plus this.
WindowBound == BucketCap + UnreportedMax + unheard

WindowInv == spent <= WindowBound
=============================================================================
