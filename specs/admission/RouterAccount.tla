--------------------------- MODULE RouterAccount ---------------------------
(***************************************************************************)
(* A table serves what its owner pays for. GlobalAdmission and Settlement  *)
(* bound only how much is served: they let a router discard every token.   *)
(* This spec restricts when a router takes their steps, so that it loses   *)
(* nothing against an ideal token bucket, whether an operation costs less  *)
(* than one grant or more.                                                 *)
(*                                                                         *)
(* - A router asks only for tokens that its account has room for.          *)
(* - It moves tokens to its account before they expire or are replaced.    *)
(* - It draws the tokens for a debt at once. Otherwise the server's bucket *)
(*   could overflow while the router still owes them.                      *)
(*                                                                         *)
(* Each step is a step of GlobalAdmission or leaves its variables          *)
(* unchanged, so that spec's bounds hold. No binding replays this spec:    *)
(* the simulator checks its three invariants on the code, in               *)
(* test/simulation/capacityTraffic.ts.                                     *)
(*                                                                         *)
(* Omitted:                                                                *)
(* - Lost or late messages and restarts, which do lose tokens. Every       *)
(*   message arrives within its time unit, which is the least interval     *)
(*   between two requests of a router.                                     *)
(* - Operations that wait, settle or are refunded: see Settlement. The     *)
(*   code also counts the cost of waiting operations as room, and returns  *)
(*   the refunds that it has no room for: see TokenReturn.                 *)
(***************************************************************************)
EXTENDS GlobalAdmission

CONSTANTS
  Charges,   \* the costs of operations, which unlike Costs may exceed a grant
  RefundMax  \* the most tokens that an account keeps, as in Settlement

ASSUME AccountAssumption ==
  /\ Charges \subseteq Nat \ {0}
  /\ Rate <= GrantMin /\ GrantMin <= Chunk /\ GrantMin <= RefundMax
  /\ AskInterval = 1 /\ 1 \in Costs

VARIABLES
  debt,   \* [Routers -> Int]: as in Settlement; if negative, the tokens kept
  ideal   \* history variable: a bucket that pays for each operation at once

accountVars == <<vars, debt, ideal>>

AccountInit == Init /\ debt = [r \in Routers |-> 0] /\ ideal = BucketCap

Balance(r) == tokens[r] - debt[r]
HasRoom(r) == Balance(r) + GrantMin <= RefundMax
CanKeep(r) == tokens[r] > 0 /\ debt[r] > -RefundMax
IsGranted(r) ==
  /\ waiting[r]
  /\ \E m \in messages : m.type = "Grant" /\ m.router = r /\ m.life = asked[r]

-----------------------------------------------------------------------------
RequestIfLow(r) == HasRoom(r) /\ Ask(r) /\ UNCHANGED <<debt, ideal>>

\* In the code, the request says how many tokens the account has room for. That
\* room cannot shrink while the request is in transit.
HandleRequest(r) ==
  /\ Grant(r)
  /\ bucket - bucket' <= Max(GrantMin, RefundMax - Balance(r))
  /\ UNCHANGED <<debt, ideal>>

\* Repay or Prepay of Settlement, one token at a time.
KeepTokens(r) ==
  /\ CanKeep(r)
  /\ Spend(r, 1)
  /\ debt' = [debt EXCEPT ![r] = @ - 1]
  /\ UNCHANGED ideal

ReplaceTokens(r) == ~CanKeep(r) /\ ReceiveGrant(r) /\ UNCHANGED <<debt, ideal>>

Admit(r, c) ==
  /\ debt[r] <= 0 /\ Balance(r) > 0
  /\ debt' = [debt EXCEPT ![r] = @ + c]
  /\ ideal' = ideal - c
  /\ UNCHANGED vars

\* Router r and the server have taken the steps that must not wait.
IsSettled(r) ==
  /\ waiting[r] => bucket = 0 /\ ~IsGranted(r)
  /\ life[r] = 1 => ~CanKeep(r)
  /\ Balance(r) < 0 => tokens[r] = 0 /\ ~MayAsk(r)

AdvanceClock ==
  /\ \A r \in Routers : IsSettled(r)
  /\ Advance
  /\ ideal' = Min(BucketCap, ideal + Rate)
  /\ UNCHANGED debt

AccountNext ==
  \/ \E r \in Routers : RequestIfLow(r)
  \/ \E r \in Routers : HandleRequest(r)
  \/ \E r \in Routers : KeepTokens(r)
  \/ \E r \in Routers : ReplaceTokens(r)
  \/ \E r \in Routers, c \in Charges : Admit(r, c)
  \/ AdvanceClock

AccountSpec == AccountInit /\ [][AccountNext]_accountVars

-----------------------------------------------------------------------------
RECURSIVE DebtOf(_)
DebtOf(S) ==
  IF S = {} THEN 0
  ELSE LET r == CHOOSE r \in S : TRUE IN debt[r] + DebtOf(S \ {r})

\* Every token of the ideal bucket is at the server, in transit or at a router.
NoLossInv == ideal <= bucket + OutstandingTokens(Routers) - DebtOf(Routers)

\* The lower bound. If a router has no token and can get none, then the ideal
\* bucket holds only what the other routers may keep.
ServedInv ==
  \A r \in Routers :
    Balance(r) <= 0 /\ bucket = 0 /\ ~IsGranted(r) =>
      ideal <= (Cardinality(Routers) - 1) * RefundMax

\* The upper bound. A router exceeds the ideal bucket by less than one operation
\* and what it may keep.
OverdrawnInv ==
  \E c \in Charges : -ideal < Cardinality(Routers) * (c + RefundMax)
=============================================================================
