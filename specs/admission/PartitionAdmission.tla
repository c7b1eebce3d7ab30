------------------------- MODULE PartitionAdmission -------------------------
(***************************************************************************)
(* Admission control (rate limiting) on the storage nodes. For each kind   *)
(* of request, a partition has three token buckets:                        *)
(* - The allocated bucket holds its provisioned share of throughput.       *)
(* - The burst bucket saves the allocated tokens that it did not use.      *)
(* - The ceiling bucket enforces its hard limit, and is charged for every  *)
(*   request.                                                              *)
(* Each node also has one bucket per kind for all the replicas that it     *)
(* hosts. That bucket may go negative, which is called debt. Source: the   *)
(* DynamoDB paper of USENIX ATC 2022, sections 4.1 to 4.3.                 *)
(*                                                                         *)
(* A request that the allocated tokens cover is admitted regardless of the *)
(* node's bucket. The node is provisioned for the sum of its allocations,  *)
(* so the resulting debt is bounded. Any other request is a burst. It is   *)
(* admitted from the burst bucket if the leader's node has enough tokens   *)
(* too and, for a write, every follower has reported that its node has     *)
(* enough. A burst must leave enough in the ceiling bucket to spend the    *)
(* remaining allocated tokens.                                             *)
(*                                                                         *)
(* Omitted, and why that is safe:                                          *)
(* - Delayed capacity reports. A report states how many of the leader's    *)
(*   writes it includes. From a late report, the leader therefore computes *)
(*   the same figure as if it had received it at once and deducted its     *)
(*   later writes. Reports that arrive out of order are ignored. Collect   *)
(*   is therefore a single step.                                           *)
(* - Lost and duplicated charges. The leader sends the running total of    *)
(*   its writes, so a later message makes up for a lost one, and a         *)
(*   duplicate changes nothing. `owed` is the difference between the       *)
(*   leader's total and the follower's.                                    *)
(* - A follower that lags by more than one time unit. It catches up at its *)
(*   own pace, outside the quorum. Here Advance waits for all charges.     *)
(* - Eventually consistent reads at a follower. That replica admits them   *)
(*   from its own buckets, like a partition without followers.             *)
(* - Leaders that move. A node keeps and refills its buckets while another *)
(*   node leads, so each pair of a partition and a node that ever leads it *)
(*   is an element of Partitions. The bounds hold for each such pair: if k *)
(*   nodes take turns, they admit at most k times as much, however often   *)
(*   the leader changes.                                                   *)
(* - Restarts, and replicas that leave a node. Both discard the buckets,   *)
(*   so the bounds begin again from Init.                                  *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANTS
  Partitions, Nodes,  \* disjoint sets of names
  Led,                \* contains {p, n} if node n hosts the leader of partition p
  Followed,           \* contains {p, n} if node n hosts a follower of partition p
  Kinds,              \* a subset of {"read", "write"}
  Costs,              \* the possible costs of a request, in tokens
  \* Each ...Cap is a bucket's size, and each ...Rate its refill per time unit.
  AllocatedCap, AllocatedRate,  \* a partition's provisioned share
  BurstCap,                     \* the most unused share that can be saved
  CeilingCap, CeilingRate,      \* the hard limit of a partition
  NodeCap, NodeRate,            \* the capacity of a node
  LagMax              \* the longest time between two refills of a node

Leader(p) == CHOOSE n \in Nodes : {p, n} \in Led
Followers(p) == {n \in Nodes : {p, n} \in Followed}
LedBy(n) == {p \in Partitions : {p, n} \in Led}
FollowedBy(n) == {p \in Partitions : {p, n} \in Followed}

ASSUME PlacementAssumption ==
  /\ Partitions \cap Nodes = {}
  /\ \A p \in Partitions : Cardinality({n \in Nodes : {p, n} \in Led}) = 1
  /\ \A p \in Partitions : Leader(p) \notin Followers(p)

ASSUME LimitsAssumption ==
  /\ Kinds \subseteq {"read", "write"}
  /\ \A c \in Costs : c \in 1..AllocatedCap
  /\ CeilingCap >= AllocatedCap /\ CeilingRate >= AllocatedRate
  /\ LagMax >= 1

\* A node's rate covers the allocated rates of all the replicas that it hosts.
ASSUME ProvisionedAssumption ==
  \A n \in Nodes :
    NodeRate >= AllocatedRate * Cardinality(LedBy(n) \cup FollowedBy(n))

VARIABLES
  allocated,   \* [Partitions -> [Kinds -> Nat]]: tokens of the provisioned share
  burst,       \* [Partitions -> [Kinds -> Nat]]: saved tokens of unused share
  ceiling,     \* [Partitions -> [Kinds -> Nat]]: tokens left under the hard limit
  node,        \* [Nodes -> [Kinds -> Int]]: the node's tokens; negative is debt
  unrefilled,  \* [Nodes -> 0..LagMax]: the time since the node's last refill
  reported,    \* [Partitions -> [Nodes -> Int]]: the leader's estimate of the
               \* write tokens left on a follower's node
  owed,        \* [Partitions -> [Nodes -> Nat]]: the cost of the writes in
               \* transit to a follower, not yet charged to its node
  sharedLoad,  \* history variable, [Partitions -> [Kinds -> Nat]]: the maximum,
               \* over all time windows that end now, of the cost admitted in the
               \* window minus AllocatedRate times its length
  cappedLoad   \* history variable: the same for CeilingRate

vars == <<allocated, burst, ceiling, node, unrefilled, reported, owed,
          sharedLoad, cappedLoad>>

Min(a, b) == IF a < b THEN a ELSE b
Max(a, b) == IF a > b THEN a ELSE b

RECURSIVE Sum(_, _)
Sum(f, S) == IF S = {} THEN 0
             ELSE LET x == CHOOSE x \in S : TRUE IN f[x] + Sum(f, S \ {x})

TypeOK ==
  /\ allocated \in [Partitions -> [Kinds -> 0..AllocatedCap]]
  /\ burst \in [Partitions -> [Kinds -> 0..BurstCap]]
  /\ ceiling \in [Partitions -> [Kinds -> 0..CeilingCap]]
  /\ \A n \in Nodes, k \in Kinds : node[n][k] \in Int
  /\ unrefilled \in [Nodes -> 0..LagMax]
  /\ \A p \in Partitions, n \in Nodes : reported[p][n] \in Int
  /\ \A p \in Partitions, n \in Nodes : owed[p][n] \in Nat
  /\ \A p \in Partitions, k \in Kinds : sharedLoad[p][k] \in Nat
  /\ \A p \in Partitions, k \in Kinds : cappedLoad[p][k] \in Nat

(***************************************************************************)
(* A node that leads a partition for the first time starts with full       *)
(* buckets. It assumes that its followers have no tokens until they        *)
(* report.                                                                 *)
(***************************************************************************)
Init ==
  /\ allocated = [p \in Partitions |-> [k \in Kinds |-> AllocatedCap]]
  /\ burst = [p \in Partitions |-> [k \in Kinds |-> BurstCap]]
  /\ ceiling = [p \in Partitions |-> [k \in Kinds |-> CeilingCap]]
  /\ node = [n \in Nodes |-> [k \in Kinds |-> NodeCap]]
  /\ unrefilled = [n \in Nodes |-> 0]
  /\ reported = [p \in Partitions |-> [n \in Nodes |-> 0]]
  /\ owed = [p \in Partitions |-> [n \in Nodes |-> 0]]
  /\ sharedLoad = [p \in Partitions |-> [k \in Kinds |-> 0]]
  /\ cappedLoad = [p \in Partitions |-> [k \in Kinds |-> 0]]

-----------------------------------------------------------------------------
\* The follower nodes that a request of kind k puts load on.
LoadedFollowers(p, k) == IF k = "write" THEN Followers(p) ELSE {}

\* Node n's buckets are up to date. Buckets are refilled lazily, and a node
\* always refills them before it uses them.
IsRefilled(n) == unrefilled[n] = 0

\* The allocated tokens cover a request of cost c.
CoveredByAllocation(p, k, c) == allocated[p][k] >= c

\* The burst tokens cover a request of cost c, and admitting it takes nothing
\* from any partition's allocated share.
CoveredByBurst(p, k, c) ==
  /\ burst[p][k] >= c
  /\ ceiling[p][k] - c >= allocated[p][k]
  /\ node[Leader(p)][k] >= c
  /\ \A m \in LoadedFollowers(p, k) : reported[p][m] >= c

\* The bookkeeping for every admitted request, whichever bucket pays for it.
RecordAdmission(p, k, c) ==
  /\ ceiling' = [ceiling EXCEPT ![p][k] = @ - c]
  /\ node' = [node EXCEPT ![Leader(p)][k] = @ - c]
  /\ owed' = [owed EXCEPT ![p] =
       [m \in Nodes |-> IF m \in LoadedFollowers(p, k) THEN @[m] + c ELSE @[m]]]
  /\ sharedLoad' = [sharedLoad EXCEPT ![p][k] = @ + c]
  /\ cappedLoad' = [cappedLoad EXCEPT ![p][k] = @ + c]
  /\ UNCHANGED unrefilled

(***************************************************************************)
(* The leader of p admits a request that its allocated tokens cover. The   *)
(* node's bucket is charged but not checked, so that a burst of another    *)
(* partition on the node cannot throttle allocated capacity.               *)
(***************************************************************************)
AdmitAllocated(p, k, c) ==
  /\ IsRefilled(Leader(p))
  /\ CoveredByAllocation(p, k, c)
  /\ allocated' = [allocated EXCEPT ![p][k] = @ - c]
  /\ reported' = [reported EXCEPT ![p] = [m \in Nodes |->
       IF m \in LoadedFollowers(p, k) THEN Max(0, @[m] - c) ELSE @[m]]]
  /\ RecordAdmission(p, k, c)
  /\ UNCHANGED burst

(***************************************************************************)
(* The allocated tokens do not cover the request. The leader of p admits   *)
(* it from burst tokens if its node, the ceiling and, for a write, the     *)
(* nodes of all followers have tokens to spare.                            *)
(***************************************************************************)
AdmitBurst(p, k, c) ==
  /\ IsRefilled(Leader(p))
  /\ ~CoveredByAllocation(p, k, c)
  /\ CoveredByBurst(p, k, c)
  /\ burst' = [burst EXCEPT ![p][k] = @ - c]
  /\ reported' = [reported EXCEPT ![p] = [m \in Nodes |->
       IF m \in LoadedFollowers(p, k) THEN @[m] - c ELSE @[m]]]
  /\ RecordAdmission(p, k, c)
  /\ UNCHANGED allocated

(***************************************************************************)
(* Neither bucket covers the request, so the leader of p rejects it and    *)
(* charges nothing.                                                        *)
(***************************************************************************)
Throttle(p, k, c) ==
  /\ IsRefilled(Leader(p))
  /\ ~CoveredByAllocation(p, k, c)
  /\ ~CoveredByBurst(p, k, c)
  /\ UNCHANGED vars

(***************************************************************************)
(* The writes of p that were in transit reach follower m, which charges    *)
(* them to its node's bucket. They have already been admitted, so the      *)
(* bucket may go into debt.                                                *)
(***************************************************************************)
Charge(p, m) ==
  /\ IsRefilled(m)
  /\ owed[p][m] > 0
  /\ node' = [node EXCEPT ![m]["write"] = @ - owed[p][m]]
  /\ owed' = [owed EXCEPT ![p][m] = 0]
  /\ UNCHANGED <<allocated, burst, ceiling, unrefilled, reported,
                 sharedLoad, cappedLoad>>

\* The write tokens of node m, minus the writes of p that it has yet to charge.
Report(p, m) == node[m]["write"] - owed[p][m]

(***************************************************************************)
(* Follower m reports its node's tokens to the leader of p, which deducts  *)
(* those of its writes that the report does not yet include.               *)
(***************************************************************************)
Collect(p, m) ==
  /\ IsRefilled(m)
  /\ m \in Followers(p)
  /\ reported' = [reported EXCEPT ![p][m] = Max(0, Report(p, m))]
  /\ UNCHANGED <<allocated, burst, ceiling, node, unrefilled, owed,
                 sharedLoad, cappedLoad>>

(***************************************************************************)
(* Node n adds the tokens earned since its last refill to its own bucket   *)
(* and to the buckets of the partitions that it leads. Tokens that         *)
(* overflow an allocated bucket are unused capacity, and go to the burst   *)
(* bucket.                                                                 *)
(***************************************************************************)
Refill(n) ==
  LET elapsed == unrefilled[n]
      Uncapped(p, k) == allocated[p][k] + AllocatedRate * elapsed
  IN
  /\ elapsed > 0
  /\ allocated' = [p \in Partitions |-> [k \in Kinds |->
       IF p \in LedBy(n) THEN Min(AllocatedCap, Uncapped(p, k))
       ELSE allocated[p][k]]]
  /\ burst' = [p \in Partitions |-> [k \in Kinds |->
       IF p \in LedBy(n)
       THEN Min(BurstCap, burst[p][k] + Max(0, Uncapped(p, k) - AllocatedCap))
       ELSE burst[p][k]]]
  /\ ceiling' = [p \in Partitions |-> [k \in Kinds |->
       IF p \in LedBy(n)
       THEN Min(CeilingCap, ceiling[p][k] + CeilingRate * elapsed)
       ELSE ceiling[p][k]]]
  /\ node' = [node EXCEPT ![n] =
       [k \in Kinds |-> Min(NodeCap, @[k] + NodeRate * elapsed)]]
  /\ unrefilled' = [unrefilled EXCEPT ![n] = 0]
  /\ UNCHANGED <<reported, owed, sharedLoad, cappedLoad>>

(***************************************************************************)
(* One time unit passes on every node. All writes in transit must have     *)
(* arrived first, and no node goes longer than LagMax without a refill.    *)
(***************************************************************************)
Advance ==
  /\ \A n \in Nodes : unrefilled[n] < LagMax
  /\ \A p \in Partitions, m \in Nodes : owed[p][m] = 0
  /\ unrefilled' = [n \in Nodes |-> unrefilled[n] + 1]
  /\ sharedLoad' = [p \in Partitions |-> [k \in Kinds |->
       Max(0, sharedLoad[p][k] - AllocatedRate)]]
  /\ cappedLoad' = [p \in Partitions |-> [k \in Kinds |->
       Max(0, cappedLoad[p][k] - CeilingRate)]]
  /\ UNCHANGED <<allocated, burst, ceiling, node, reported, owed>>

Next ==
  \/ \E p \in Partitions, k \in Kinds, c \in Costs : AdmitAllocated(p, k, c)
  \/ \E p \in Partitions, k \in Kinds, c \in Costs : AdmitBurst(p, k, c)
  \/ \E p \in Partitions, k \in Kinds, c \in Costs : Throttle(p, k, c)
  \/ \E p \in Partitions, m \in Nodes : Charge(p, m)
  \/ \E p \in Partitions, m \in Nodes : Collect(p, m)
  \/ \E n \in Nodes : Refill(n)
  \/ Advance

\* The behaviours within one term of each partition.
Spec == Init /\ [][Next]_vars

(***************************************************************************)
(* The node stays or again becomes the leader of p, after an election or a *)
(* change of members. It keeps the buckets, or each term would admit       *)
(* another burst. It discards the reports, which refer to the old term's   *)
(* total of writes. A term takes a round trip to begin, so the earlier     *)
(* writes have arrived.                                                    *)
(***************************************************************************)
NewTerm(p) ==
  /\ \A m \in Nodes : owed[p][m] = 0
  /\ reported' = [reported EXCEPT ![p] = [m \in Nodes |-> 0]]
  /\ UNCHANGED <<allocated, burst, ceiling>>
  /\ UNCHANGED <<node, unrefilled, owed, sharedLoad, cappedLoad>>

NextWithTerms == Next \/ \E p \in Partitions : NewTerm(p)

SpecWithTerms == Init /\ [][NextWithTerms]_vars

\* Time passes, nodes refill, and writes and reports arrive.
Fairness ==
  /\ WF_vars(Advance)
  /\ \A n \in Nodes : WF_vars(Refill(n))
  /\ \A p \in Partitions, m \in Nodes : WF_vars(Charge(p, m))
  /\ \A p \in Partitions, m \in Nodes : WF_vars(Collect(p, m))

FairSpec == Spec /\ Fairness

-----------------------------------------------------------------------------
(***************************************************************************)
(* The rate limits hold. In any window of t time units, a partition is     *)
(* served at most AllocatedCap + BurstCap + AllocatedRate * t tokens, and  *)
(* also at most CeilingCap + CeilingRate * t. sharedLoad and cappedLoad    *)
(* track the greatest excess over each rate of any window that ends now.   *)
(***************************************************************************)
ShareWindowInv ==
  \A p \in Partitions, k \in Kinds :
    sharedLoad[p][k] <= AllocatedCap + BurstCap

CapWindowInv ==
  \A p \in Partitions, k \in Kinds : cappedLoad[p][k] <= CeilingCap

\* The ceiling always leaves room to spend the allocated tokens.
HeadroomInv ==
  \A p \in Partitions, k \in Kinds : ceiling[p][k] >= allocated[p][k]

\* A burst never spends more tokens than a follower has reported.
ReportedInv ==
  \A p \in Partitions, m \in Nodes : reported[p][m] \in 0..NodeCap

\* The tokens that the buckets would hold if they were refilled now.
NodeAtRefill(n, k) == Min(NodeCap, node[n][k] + NodeRate * unrefilled[n])
AllocatedAtRefill(p, k) ==
  Min(AllocatedCap, allocated[p][k] + AllocatedRate * unrefilled[Leader(p)])

(***************************************************************************)
(* A node's debt, including the writes in transit to it, is bounded by     *)
(* what its partitions have taken from their allocated buckets             *)
(* (allocationUsed), plus what leaders on other nodes may have spent of    *)
(* the tokens that it reported to them (reportUsed). The latter is a sum,  *)
(* because several leaders may each spend the same reported tokens.        *)
(***************************************************************************)
NodeDebtInv ==
  \A n \in Nodes, k \in Kinds :
    LET hosted == IF k = "write" THEN LedBy(n) \cup FollowedBy(n) ELSE LedBy(n)
        remote == IF k = "write" THEN FollowedBy(n) ELSE {}
        allocationUsed == [p \in hosted |-> AllocatedCap - AllocatedAtRefill(p, k)]
        reportUsed == [p \in remote |-> NodeCap - Max(0, reported[p][n])]
        inTransit == [p \in remote |-> owed[p][n]]
    IN NodeAtRefill(n, k) - Sum(inTransit, remote)
         >= -(Sum(allocationUsed, hosted) + Sum(reportUsed, remote))

\* Other partitions cannot throttle a request that allocated tokens cover.
IsolationInv ==
  \A p \in Partitions, k \in Kinds, c \in Costs :
    (IsRefilled(Leader(p)) /\ allocated[p][k] >= c)
      => ENABLED AdmitAllocated(p, k, c)

\* A request is throttled only if a bucket that it needs has too few tokens.
WorkConservingInv ==
  \A p \in Partitions, k \in Kinds, c \in Costs :
    ENABLED Throttle(p, k, c) =>
      /\ allocated[p][k] < c
      /\ \/ burst[p][k] < c
         \/ ceiling[p][k] < allocated[p][k] + c
         \/ node[Leader(p)][k] < c
         \/ k = "write" /\ \E m \in Followers(p) : reported[p][m] < c

(***************************************************************************)
(* No partition starves: infinitely often, its allocated tokens cover some *)
(* request. This does not hold for every cost, because small requests may  *)
(* take each token as it arrives.                                          *)
(***************************************************************************)
ServedProp ==
  \A p \in Partitions, k \in Kinds :
    []<>(\E c \in Costs : ENABLED AdmitAllocated(p, k, c))

\* If bursts stop, a node that is in debt eventually recovers.
DebtEndsProp ==
  \A n \in Nodes, k \in Kinds :
    \/ []<>(\E p \in Partitions, c \in Costs : ENABLED AdmitBurst(p, k, c))
    \/ []<>(node[n][k] >= 0)
=============================================================================
