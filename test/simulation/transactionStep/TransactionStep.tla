---------------------------- MODULE TransactionStep ----------------------------
(***************************************************************************)
(* One step of a transaction in a whole region, held to Transaction.  Of   *)
(* the items it shows the one that the step is about, as key 1, and of the *)
(* ledger its entry, as token 1.  Group 1 has that key, and group 2 is any *)
(* other.  The tens of a transaction's number are the order of its stamp,  *)
(* and the last digit is what it does to the item.                         *)
(***************************************************************************)
EXTENDS Transaction

VARIABLE claim  \* what the code says it did: the action, and its arguments

Kinds == <<"put", "insert", "delete", "check">>
Numbers == {10 * order + kind - 1 : order \in 1 .. 9, kind \in DOMAIN Kinds}
OpsByNumber == [t \in Numbers |-> <<Kinds[(t % 10) + 1]>>]
OneToken == [t \in Numbers |-> 1]

\* The keys of a transaction are those with which the ledger has listed it.
KeysListed(t) == claim.keys
NoVotesOfListed == [k \in DOMAIN votes[claim.t] |-> "none"]

\* No guard looks at the history of the store.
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
