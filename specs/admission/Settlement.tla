----------------------------- MODULE Settlement -----------------------------
(***************************************************************************)
(* Charging concurrent requests whose costs are known only afterwards. The *)
(* cost of a read or a write depends on the items that it finds, whereas   *)
(* GlobalAdmission and PartitionAdmission take a known cost. An account    *)
(* stands between the requests and either spec. Each router has one for a  *)
(* table, and each leader has one for its partition.                       *)
(*                                                                         *)
(* A request is admitted at its least possible cost. Before it takes       *)
(* effect, the rest must be covered: by credit that it reserved in         *)
(* advance, or by settling, which waits for the debts of other requests.   *)
(* A request takes effect when a read's result is returned, a write is     *)
(* logged or a transaction is committed. Without the condition on Settle,  *)
(* the debt would grow with the number of requests in flight.              *)
(*                                                                         *)
(* Only Repay(n) and Prepay(n) take tokens. They stand for Spend of        *)
(* GlobalAdmission, or AdmitAllocated or AdmitBurst of PartitionAdmission, *)
(* which bound the tokens taken in any time window. OverdraftInv bounds    *)
(* the charges of any window by those tokens plus Overdraft. So, in any    *)
(* window of t time units and with any number of requests,                 *)
(*                                                                         *)
(*   a table is charged at most                                            *)
(*     Rate * t + WindowBound + Cardinality(Routers) * Overdraft,          *)
(*   and a partition at most CeilingRate * t + CeilingCap + Overdraft.     *)
(*                                                                         *)
(* Omitted, and why that is safe:                                          *)
(* - Time and the supply of tokens. Repay may take any amount at any step, *)
(*   or never, which includes every behaviour of the other two specs.      *)
(* - That Admit also needs some tokens at hand, and that requests wait     *)
(*   before they are throttled. Both only remove behaviours.               *)
(* - Requests that pay several accounts, such as a table and its indexes.  *)
(*   Each account sees a request of its own.                               *)
(***************************************************************************)
EXTENDS Integers

CONSTANTS
  Requests,   \* the requests that can be in flight at once; names are reused
  CostMax,    \* the greatest cost of one request, in tokens
  CreditMax,  \* the most credit that all requests together may reserve
  RefundMax   \* the most refunded or prepaid tokens that the account keeps

ASSUME LimitsAssumption ==
  /\ CostMax \in Nat \ {0}
  /\ CreditMax \in Nat
  /\ RefundMax \in Nat

VARIABLES
  debt,       \* the charges that no tokens have paid for yet; if negative, the
              \* tokens left over from refunds and prepayments
  reserved,   \* 0..CreditMax: the credit of all requests in flight
  paid,       \* [Requests -> 0..CostMax]: the request's charges so far, or 0
              \* if it is not in flight
  credit,     \* [Requests -> 0..CreditMax]: how much more it may cost without
              \* settling
  uncovered   \* history variable: the maximum, over all windows that end now,
              \* of the charges in the window minus its refunds and the tokens
              \* taken in it

vars == <<debt, reserved, paid, credit, uncovered>>

Max(a, b) == IF a > b THEN a ELSE b

TypeOK ==
  /\ debt \in Int /\ debt >= -RefundMax
  /\ reserved \in 0..CreditMax
  /\ paid \in [Requests -> 0..CostMax]
  /\ credit \in [Requests -> 0..CreditMax]
  /\ uncovered \in Nat

Init ==
  /\ debt = 0
  /\ reserved = 0
  /\ paid = [q \in Requests |-> 0]
  /\ credit = [q \in Requests |-> 0]
  /\ uncovered = 0

-----------------------------------------------------------------------------
\* Request q is admitted at its least possible cost c.
Admit(q, c) ==
  /\ paid[q] = 0
  /\ debt <= 0
  /\ debt' = debt + c
  /\ paid' = [paid EXCEPT ![q] = c]
  /\ uncovered' = uncovered + c
  /\ UNCHANGED <<reserved, credit>>

(***************************************************************************)
(* Request q reserves credit n, which takes no tokens. A write carries     *)
(* paid[q] + credit[q] to its leader, which rejects it if it costs more.   *)
(* Credit that was drawn is now debt, and must not be reserved again, so   *)
(* the account must owe no more than q's own charges.                      *)
(***************************************************************************)
Reserve(q, n) ==
  /\ paid[q] > 0 /\ credit[q] = 0
  /\ debt <= paid[q]
  /\ reserved + n <= CreditMax
  /\ reserved' = reserved + n
  /\ credit' = [credit EXCEPT ![q] = n]
  /\ UNCHANGED <<debt, paid, uncovered>>

(***************************************************************************)
(* Request q has found that it costs c, and is charged the difference. The *)
(* account must owe no more than q's own charges, so it then owes at most  *)
(* c. A request that is alone in flight can always settle.                 *)
(***************************************************************************)
Settle(q, c) ==
  /\ paid[q] > 0 /\ c > paid[q]
  /\ debt <= paid[q]
  /\ debt' = debt + (c - paid[q])
  /\ paid' = [paid EXCEPT ![q] = c]
  /\ uncovered' = uncovered + (c - paid[q])
  /\ UNCHANGED <<reserved, credit>>

(***************************************************************************)
(* Request q ends at the cost c, which is 0 if it was throttled after all. *)
(* It draws on its credit, or is refunded what it paid in excess.          *)
(***************************************************************************)
Complete(q, c) ==
  /\ paid[q] > 0
  /\ c <= paid[q] + credit[q]
  /\ debt' = Max(-RefundMax, debt + (c - paid[q]))
  /\ reserved' = reserved - credit[q]
  /\ paid' = [paid EXCEPT ![q] = 0]
  /\ credit' = [credit EXCEPT ![q] = 0]
  /\ uncovered' = Max(0, uncovered + (c - paid[q]))

\* The account takes n tokens to pay off debt.
Repay(n) ==
  /\ n <= debt
  /\ debt' = debt - n
  /\ uncovered' = Max(0, uncovered - n)
  /\ UNCHANGED <<reserved, paid, credit>>

\* The account gives up the tokens that it has kept.
Forfeit ==
  /\ debt < 0
  /\ debt' = 0
  /\ UNCHANGED <<reserved, paid, credit, uncovered>>

Next ==
  \/ \E q \in Requests, c \in 1..CostMax : Admit(q, c)
  \/ \E q \in Requests, n \in 1..CreditMax : Reserve(q, n)
  \/ \E q \in Requests, c \in 1..CostMax : Settle(q, c)
  \/ \E q \in Requests, c \in 0..CostMax : Complete(q, c)
  \/ \E n \in 1..(CostMax + CreditMax) : Repay(n)
  \/ Forfeit

\* An account that takes tokens only for its debt, as a partition's does.
Spec == Init /\ [][Next]_vars

(***************************************************************************)
(* A router's account also takes n tokens for later requests. A request    *)
(* may cost less than one grant, whose remainder would otherwise expire or *)
(* be replaced by the next grant: see RouterAccount.                       *)
(***************************************************************************)
Prepay(n) ==
  /\ debt <= 0
  /\ n <= debt + RefundMax
  /\ debt' = debt - n
  /\ uncovered' = Max(0, uncovered - n)
  /\ UNCHANGED <<reserved, paid, credit>>

NextWithPrepay == Next \/ \E n \in 1..RefundMax : Prepay(n)

SpecWithPrepay == Init /\ [][NextWithPrepay]_vars

-----------------------------------------------------------------------------
\* The account owes at most one request and its credit, however many requests
\* are in flight. That would hold even if all of them used their credit now.
DebtInv == debt + reserved <= CostMax + CreditMax

\* A window can also use tokens that were taken before it and then kept.
Overdraft == CostMax + CreditMax + RefundMax

OverdraftInv == uncovered <= Overdraft

\* Every charge is either paid with tokens or still owed.
CoveredInv == uncovered <= debt + RefundMax
=============================================================================
