---------------------------- MODULE TransactionStep ----------------------------
(***************************************************************************)
(* Checks one transaction step of a simulated region against Transaction.  *)
(* The state shows only the item that the step concerns, as key 1, and the *)
(* transaction's ledger entry, as token 1.  Group 1 owns that key, and     *)
(* group 2 stands for any other group.  In a transaction's number, the     *)
(* tens give the order of its timestamp and the last digit gives its       *)
(* operation on the item.                                                  *)
(***************************************************************************)
EXTENDS Transaction

VARIABLE claim  \* the action and arguments that the code reports

Kinds == <<"put", "insert", "delete", "check">>
Numbers == {10 * order + kind - 1 : order \in 1 .. 9, kind \in DOMAIN Kinds}
OpsByNumber == [t \in Numbers |-> <<Kinds[(t % 10) + 1]>>]
OneToken == [t \in Numbers |-> 1]

\* A transaction's keys are the ones recorded in its ledger entry.
KeysListed(t) == claim.keys
NoVotesOfListed == [k \in DOMAIN votes[claim.t] |-> "none"]

\* Replaces the store's history, which no guard reads.
Unseen == 0

By(action) == IF claim.action = action THEN {claim.t} ELSE {}

Taking ==
  \/ \E t \in By("Begin") : Begin(t)
  \/ \E t \in By("Prepare") : Prepare(t, 1)
  \/ \E t \in By("Decide") : Decide(t)
  \/ \E t \in By("Recover") : Recover(t)
  \/ \E t \in By("Release"), d \in {claim.d}, g \in {claim.g} : Release(t, 1, d, g)
  \/ \E t \in By("Finish") : Finish(t)
  \/ \E t \in By("Forget") : Forget(1)
  \/ \E t \in By("Write"), v \in {claim.v} : Write(1, v)
  \/ \E t \in By("Read") : Read(1)
  \/ \E t \in By("Confirm") : Confirm(1)
  \/ \E t \in By("Split") : Split
  \/ \E t \in By("Advance") : Advance

StepSpec == Init /\ [][Taking]_<<vars, claim>>
================================================================================
