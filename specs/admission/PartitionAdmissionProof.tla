----------------------- MODULE PartitionAdmissionProof ----------------------
(***************************************************************************)
(* An inductive invariant for the bounds of PartitionAdmission, for any    *)
(* rates, capacities, costs and refill lag that its assumptions allow.     *)
(* The partitions, the nodes and their placement stay fixed, because a     *)
(* node's debt sums over them.  As in that spec, all clocks run at the     *)
(* same rate, leaders do not change, and a write reaches its followers     *)
(* within one unit of time.  Liveness is not proved.                       *)
(*                                                                         *)
(* Buckets are refilled lazily, so the lemmas count the tokens that a      *)
(* bucket would hold if it were refilled now.                              *)
(***************************************************************************)
EXTENDS PartitionAdmission

ASSUME TypeAssumption ==
  /\ Costs \subseteq Nat
  /\ AllocatedCap \in Nat /\ AllocatedRate \in Nat /\ BurstCap \in Nat
  /\ CeilingCap \in Nat /\ CeilingRate \in Nat
  /\ NodeCap \in Nat /\ NodeRate \in Nat
  /\ LagMax \in Nat

(* TypeOK does not state the domains of these functions. *)
DomainsInv ==
  /\ node \in [Nodes -> [Kinds -> Int]]
  /\ reported \in [Partitions -> [Nodes -> Int]]
  /\ owed \in [Partitions -> [Nodes -> Nat]]
  /\ sharedLoad \in [Partitions -> [Kinds -> Nat]]
  /\ cappedLoad \in [Partitions -> [Kinds -> Nat]]

(***************************************************************************)
(* The invariant of a token bucket of partition p: the tokens that any     *)
(* time window has used in excess of the rate are still missing from the   *)
(* bucket.                                                                 *)
(***************************************************************************)
Conserved(p, load, tokens, rate, cap) ==
  load + Min(cap, tokens + rate * unrefilled[Leader(p)]) <= cap

(* The allocated bucket overflows into the burst bucket, so they act as one. *)
ShareBucketInv ==
  \A p \in Partitions, k \in Kinds :
    Conserved(p, sharedLoad[p][k], allocated[p][k] + burst[p][k],
              AllocatedRate, AllocatedCap + BurstCap)

CeilingBucketInv ==
  \A p \in Partitions, k \in Kinds :
    Conserved(p, cappedLoad[p][k], ceiling[p][k], CeilingRate, CeilingCap)

NodeCapInv == \A n \in Nodes, k \in Kinds : node[n][k] <= NodeCap

(***************************************************************************)
(* Writes in transit to a follower were paid for in this unit of time,     *)
(* from the allocated bucket or from the follower's report.  This implies  *)
(* NodeDebtInv after a local burst or a new report, both of which find the *)
(* node's bucket out of debt.                                              *)
(***************************************************************************)
OwedInv ==
  \A p \in Partitions, m \in Nodes :
    owed[p][m] > 0 =>
      /\ m \in Followers(p)
      /\ Fresh(Leader(p))
      /\ owed[p][m] <= (AllocatedCap - allocated[p]["write"])
                         + (NodeCap - reported[p][m])

Inv ==
  /\ DomainsInv /\ TypeOK /\ HeadroomInv /\ ReportedInv
  /\ ShareBucketInv /\ CeilingBucketInv
  /\ NodeCapInv /\ OwedInv /\ NodeDebtInv
=============================================================================
