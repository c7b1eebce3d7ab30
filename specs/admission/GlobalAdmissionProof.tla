------------------------ MODULE GlobalAdmissionProof ------------------------
(***************************************************************************)
(* An inductive invariant for the bounds of GlobalAdmission, for any rate, *)
(* capacity, grant size, costs, token lifetime and restart budget.  The    *)
(* routers stay fixed, because the bounds sum over them.  As in that spec, *)
(* all clocks run at the same rate.  Liveness is not proved.               *)
(*                                                                         *)
(* Granting and spending only move tokens, so they preserve the total of   *)
(* spent, stored and outstanding tokens.  A refill adds Rate to the bucket *)
(* and takes Rate off `spent`.  The hard case is a refill while `spent` is *)
(* zero: then only expiry bounds the total, as AgeInv states.              *)
(***************************************************************************)
EXTENDS GlobalAdmission

ASSUME TypeAssumption ==
  /\ Costs \subseteq Nat
  /\ Rate \in Nat /\ BucketCap \in Nat /\ RestartBudget \in Nat
  /\ Chunk \in Nat \ {0} /\ LowWater \in Nat
  /\ Lifetime \in Nat /\ AskInterval \in Nat

(***************************************************************************)
(* Refills[k] is the number of tokens that the bucket has gained since the *)
(* request for a token that expires in k time units. Stating this product  *)
(* as a recurrence keeps AgeInv linear, and leads the solver from k to     *)
(* k + 1. The assumption restricts no other constant, because              *)
(* RefillsSolution always satisfies it.                                    *)
(***************************************************************************)
CONSTANT Refills

RefillsSolution == [k \in 1..Lifetime |-> Rate * (Lifetime - k)]

ASSUME RefillsAssumption ==
  /\ Refills \in [1..Lifetime -> Nat]
  /\ Refills[Lifetime] = 0
  /\ Refills[1] = Rate * (Lifetime - 1)
  /\ \A k \in 1..Lifetime - 1 : Refills[k] = Refills[k + 1] + Rate

\* The tokens added by restarts with a full bucket.
Restocked == (RestartBudget - restartsLeft) * BucketCap

(* TypeOK implies this, but only by nonlinear reasoning. *)
RestockedInv == Restocked >= 0

(* No message is newer than its router's last request. *)
NoNewerInv == \A m \in messages : m.life <= asked[m.router]

(* A grant replaces the request that it answers. *)
OneMessageInv ==
  \A m, n \in messages : m.router = n.router /\ m.life = n.life => m = n

(* The tokens of the grant that router r would accept, if there is one. *)
InTransit(r) ==
  LET coming == {m \in messages : /\ waiting[r]
                                  /\ m.type = "Grant"
                                  /\ m.router = r
                                  /\ m.life = asked[r]}
  IN IF coming = {} THEN 0 ELSE (CHOOSE m \in coming : TRUE).tokens

\* The tokens, held or in transit, of the routers in S that remain valid for at
\* least k time units.
RECURSIVE Outstanding(_, _)
Outstanding(S, k) ==
  IF S = {} THEN 0
  ELSE LET r == CHOOSE r \in S : TRUE
       IN (IF life[r] >= k THEN tokens[r] ELSE 0)
            + (IF asked[r] >= k THEN InTransit(r) ELSE 0)
            + Outstanding(S \ {r}, k)

(* Those tokens were granted at most Lifetime - k refills ago. *)
AgeInv ==
  \A k \in 1..Lifetime :
    bucket + Outstanding(Routers, k) <= BucketCap + Refills[k] + Restocked

TotalInv == spent + bucket + Outstanding(Routers, 1) <= WindowBound

Inv ==
  /\ TypeOK /\ ExpiryInv /\ RestockedInv /\ NoNewerInv /\ OneMessageInv
  /\ AgeInv /\ TotalInv
=============================================================================
