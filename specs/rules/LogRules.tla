------------------------------ MODULE LogRules ------------------------------
(* What every Paxos-style replicated log must keep true. Slots may be       *)
(* decided out of order, and a write that is proposed again may be decided  *)
(* in several slots, provided that it is applied once.                      *)
(*                                                                          *)
(* View fields: decided, base, promised, applied. decided[i] is the value   *)
(* of slot base + i: None for a hole, and 0 if no client wrote it. Slots up *)
(* to base are in a snapshot.                                               *)
EXTENDS AppliedRules

VARIABLE chosen  \* by slot, the first value that any node has shown as decided, or None

LastSlot(s) == s.base + Len(s.decided)
DecidedAt(s, k) == IF s.base < k /\ k <= LastSlot(s) THEN s.decided[k - s.base] ELSE None

\* The placeholder for a slot that was in a snapshot before any view showed its value.
Unseen == -1

chosenInit ==
  LET last == CHOOSE k \in {LastSlot(node[n]) : n \in Nodes} : \A n \in Nodes : LastSlot(node[n]) <= k
  IN [k \in 1..last |->
        LET values == {DecidedAt(node[n], k) : n \in Nodes} \ {None}
        IN IF values # {} THEN CHOOSE v \in values : TRUE
           ELSE IF \E n \in Nodes : k <= node[n].base THEN 0 ELSE None]
chosenNext ==
  IF After.decided = Before.decided /\ After.base = Before.base THEN chosen
  ELSE [k \in 1..(IF LastSlot(After) > Len(chosen) THEN LastSlot(After) ELSE Len(chosen)) |->
          LET known == IF k <= Len(chosen) THEN chosen[k] ELSE None
          IN IF known # None /\ known # Unseen THEN known
             ELSE IF DecidedAt(After, k) # None THEN DecidedAt(After, k)
             ELSE IF k <= After.base THEN Unseen ELSE known]

ChosenValues == {chosen[k] : k \in 1..Len(chosen)}

\* Whether the list from position i on follows the slots from k on. An unseen slot can be taken to
\* hold the next value, because a later slot with that value is then skipped as a repeat.
RECURSIVE FollowsSlots(_, _, _)
FollowsSlots(list, i, k) ==
  IF i > Len(list) THEN TRUE
  ELSE IF k > Len(chosen) \/ chosen[k] = None THEN FALSE
  ELSE IF chosen[k] = list[i] \/ chosen[k] = Unseen THEN FollowsSlots(list, i + 1, k + 1)
  ELSE (chosen[k] = 0 \/ \E j \in 1..i - 1 : list[j] = chosen[k]) /\ FollowsSlots(list, i, k + 1)

\* Ballots are sequences of integers, in lexicographic order.
BallotAtMost(a, b) ==
  \A i \in 1..Len(a) :
    (\A j \in 1..i - 1 : j <= Len(b) /\ a[j] = b[j]) => i <= Len(b) /\ a[i] <= b[i]

-----------------------------------------------------------------------------
\* No two nodes decide different values in one slot, even at different times.
Agreement ==
  \A n \in Nodes : LET s == node[n] IN
    \A slot \in s.base + 1..LastSlot(s) : LET value == s.decided[slot - s.base] IN
      value # None => value = chosen[slot]

\* A write is acknowledged only after it is decided.
AcknowledgedDecided ==
  LET missing == acknowledged \ ChosenValues
  IN missing # {} => Cardinality(missing) <= Cardinality({k \in 1..Len(chosen) : chosen[k] = Unseen})

\* Nodes apply only decided writes, in the order of their slots, and never beyond a hole.
AppliedDecided == FollowsSlots(longestApplied, 1, 1)

\* A node forgets a decision only when it restarts or moves it into a snapshot.
DecidedStays ==
  [][~Restarts => \A slot \in After.base + 1..LastSlot(Before) :
                    DecidedAt(Before, slot) # None => DecidedAt(After, slot) # None]_node

\* A node's promised ballot never decreases, even when it restarts.
PromiseGrows == [][BallotAtMost(Before.promised, After.promised)]_node

\* A client's write is decided.
GoalDecidedWrite == \E v \in ChosenValues : v # None /\ v > 0

\* A node promises a new ballot after a write was decided.
GoalBallotChange == GoalDecidedWrite /\ After.promised # Before.promised
=============================================================================
