--------------------------- MODULE RegionRestore ---------------------------
(***************************************************************************)
(* Restore of a whole region from its archive. Each replication group      *)
(* archives at its own pace, so the control plane publishes completeness   *)
(* marks. For a mark, it reads every group's commit slot in two            *)
(* consecutive passes, `slots` and `reach`. Neither pass is a consistent   *)
(* cut, but the state of the region between the passes is one, and it lies *)
(* between their readings. A mark is published once the archive holds      *)
(* `reach`, so it distinguishes a group whose archive was lost from an     *)
(* idle group.                                                             *)
(*                                                                         *)
(* A restore starts from the cut that the leaders' clocks suggest, clamps  *)
(* it between two marks, and adds the steps that its transactions depend   *)
(* on. Index updates between the marks are queued again. Clocks are        *)
(* arbitrary here: they decide which cut is restored, never whether it is  *)
(* consistent. The code is src/protocol/regionRestore.ts.                  *)
(*                                                                         *)
(* Omitted, and why that is safe:                                          *)
(* - Replicas. Only a serving leader reports its slot (Replication).       *)
(* - Cancelled transactions, which change no item, and the recovery that   *)
(*   completes a transaction after the restore (Transaction).              *)
(* - Splits (PointInTime). The code refuses a cut that contains only half  *)
(*   of a split, and treats a child's first snapshot like that of Seed.    *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
  Workload,   \* "transfer" or "index"
  PassesMax,  \* the maximum number of passes over the groups
  Lags,       \* FALSE archives every step as soon as it is committed
  LossesMax   \* how many times a group's archive may be lost

\* The phases of each group's steps, in log order. A step waits for all steps of
\* earlier phases. A transfer is a transaction that prepares (1), decides (2),
\* releases its locks (3) and finishes (4), with its ledger in group 1. An
\* indexed write queues an index update (1), which is applied (2) and dequeued
\* (3).
Script == IF Workload = "transfer" THEN << <<1, 2, 3, 4>>, <<1, 3>> >>
                                   ELSE << <<1, 3>>, <<2>> >>
Groups == DOMAIN Script
\* A step is a pair <<group, slot>>.
Steps == {s \in Groups \X (1..4) : s[2] <= Len(Script[s[1]])}
Phase(s) == Script[s[1]][s[2]]
\* The cut includes step s. A cut gives the last included slot of each group.
In(s, cut) == s[2] <= cut[s[1]]
\* The empty cut.
Zero == [g \in Groups |-> 0]
\* The mark for the region's initial state.
Origin == [slots |-> Zero, reach |-> Zero]

VARIABLES
  chosen,    \* each group's commit slot
  archived,  \* each group's snapshot slot (0: none) and last archived slot
  losses,    \* the number of archive losses so far
  pass,      \* the slots that the current pass has read
  passes,    \* the completed passes
  marks,     \* the published marks; mark i consists of passes i and i + 1
  result     \* the outcome of the restore; see Restored

vars == <<chosen, archived, losses, pass, passes, marks, result>>

NotArchived == [first |-> 0, last |-> 0]
NoResult == [status |-> "none"]

Init ==
  /\ chosen = Zero
  /\ archived = [g \in Groups |-> NotArchived]
  /\ losses = 0
  /\ pass = <<>>
  /\ passes = <<>>
  /\ marks = {}
  /\ result = NoResult

-----------------------------------------------------------------------------
Min(a, b) == IF a < b THEN a ELSE b
Max(a, b) == IF a > b THEN a ELSE b
\* Mark i: a lower (`slots`) and an upper (`reach`) bound on a consistent cut.
MarkOf(i) == [slots |-> passes[i], reach |-> passes[i + 1]]

\* The groups whose archives do not extend as far as the mark claims.
Missing(mark) == {g \in Groups : archived[g].last < mark.reach[g]}

\* Mark `lower` ends no later than mark `upper` begins, in every group.
Precedes(lower, upper) == \A g \in Groups : lower.reach[g] <= upper.slots[g]

\* The cut that the clocks suggest, clamped to lie between the two marks.
Bounded(byClock, lower, upper) ==
  [g \in Groups |-> Max(lower.reach[g], Min(byClock[g], upper.slots[g]))]

\* The steps between two marks that the archive holds as log entries.
Window(lower, upper) ==
  {s \in Steps : /\ ~In(s, lower.slots) /\ In(s, upper.reach)
                 /\ s[2] > archived[s[1]].first}

\* The smallest extension of `cut` that includes, for each of its steps, all
\* steps of earlier phases.
RECURSIVE Closed(_, _)
Closed(cut, steps) ==
  LET required == {s \in steps : /\ ~In(s, cut)
                                 /\ \E t \in steps : In(t, cut) /\ Phase(t) > Phase(s)}
  IN IF required = {} THEN cut
     ELSE LET s == CHOOSE s \in required : TRUE
          IN Closed([cut EXCEPT ![s[1]] = s[2]], steps)

\* Step s calls for queueing the index update again, because the index may be
\* ahead of the cut or may lack an update that the cut has dequeued.
IsRequeued(s, cut) ==
  \/ Phase(s) = 1 /\ ~In(s, cut)
  \/ Phase(s) = 3 /\ In(s, cut)

\* No group advanced between the two passes, so the region really was in the
\* state `cut`.
IsSettled(cut, upper) == cut = upper.reach

\* The cut is known to be consistent. If a snapshot hides steps of the window,
\* it is not, and the restore gives a warning.
IsProved(lower, cut, upper) ==
  \/ IsSettled(cut, upper)
  \/ \A g \in Groups : archived[g].first <= lower.slots[g]

\* The outcome of a restore between two marks. It is "refused" if the archive
\* lacks needed data, "proved" if the cut is known to be consistent, and
\* otherwise "warned". `cut` is what was restored, `promised` the cut it started
\* from, and `requeued` whether the index update was queued again.
Restored(byClock, lower, upper) ==
  LET start == Bounded(byClock, lower, upper)
      steps == IF IsSettled(start, upper) THEN {} ELSE Window(lower, upper)
      cut == IF Workload = "transfer" THEN Closed(start, steps) ELSE start
      Held(g) == Min(Max(cut[g], archived[g].first), archived[g].last)
  IN IF Missing(upper) # {} \/ \E g \in Groups : cut[g] < archived[g].first
     THEN [status |-> "refused"]
     ELSE [status |-> IF IsProved(lower, start, upper) THEN "proved" ELSE "warned",
           cut |-> [g \in Groups |-> Held(g)],
           requeued |-> Workload = "index" /\ \E s \in steps : IsRequeued(s, cut),
           promised |-> start]

-----------------------------------------------------------------------------
\* Commit. Group g commits its next step of the workload.
Take(g) ==
  LET s == <<g, chosen[g] + 1>> IN
  /\ result = NoResult /\ s \in Steps
  /\ \A t \in Steps : Phase(t) < Phase(s) => In(t, chosen)
  /\ chosen' = [chosen EXCEPT ![g] = @ + 1]
  /\ archived' = IF Lags THEN archived ELSE [archived EXCEPT ![g].last = @ + 1]
  /\ UNCHANGED <<losses, pass, passes, marks, result>>

\* Group g uploads all its committed steps to the archive.
Archive(g) ==
  /\ result = NoResult /\ archived[g].last < chosen[g]
  /\ archived' = [archived EXCEPT ![g].last = chosen[g]]
  /\ UNCHANGED <<chosen, losses, pass, passes, marks, result>>

\* The archive loses all data of group g.
Lose(g) ==
  /\ result = NoResult /\ losses < LossesMax /\ archived[g] # NotArchived
  /\ archived' = [archived EXCEPT ![g] = NotArchived]
  /\ losses' = losses + 1
  /\ UNCHANGED <<chosen, pass, passes, marks, result>>

\* Snapshot upload. The leader's log no longer goes back far enough to refill
\* the archive, so the leader uploads a snapshot of its items.
Seed(g) ==
  /\ result = NoResult /\ losses > 0
  /\ archived[g] = NotArchived /\ chosen[g] > 0
  /\ archived' = [archived EXCEPT ![g] = [first |-> chosen[g], last |-> chosen[g]]]
  /\ UNCHANGED <<chosen, losses, pass, passes, marks, result>>

\* The current pass reads the commit slot of group g.
Observe(g) ==
  /\ result = NoResult /\ Len(passes) < PassesMax /\ g \notin DOMAIN pass
  /\ LET read == [h \in DOMAIN pass \cup {g} |-> IF h = g THEN chosen[g] ELSE pass[h]]
     IN IF DOMAIN read = Groups THEN pass' = <<>> /\ passes' = Append(passes, read)
                                ELSE pass' = read /\ UNCHANGED passes
  /\ UNCHANGED <<chosen, archived, losses, marks, result>>

\* The control plane publishes mark i, once the archive holds all that it
\* claims.
Publish(i) ==
  /\ result = NoResult /\ i < Len(passes) /\ i \notin marks
  /\ Missing(MarkOf(i)) = {}
  /\ marks' = marks \cup {i}
  /\ UNCHANGED <<chosen, archived, losses, pass, passes, result>>

\* Restores to a cut between marks i and j, where i = 0 means the region's
\* initial state. The clocks suggest slot a for group 1 and slot b for group 2.
\* Only the result matters afterwards, so the other variables are reset.
Restore(i, j, a, b) ==
  LET lower == IF i = 0 THEN Origin ELSE MarkOf(i) IN
  /\ result = NoResult /\ j \in marks /\ i \in marks \cup {0}
  /\ Precedes(lower, MarkOf(j))
  /\ result' = Restored(<<a, b>>, lower, MarkOf(j))
  /\ chosen' = Zero /\ archived' = [g \in Groups |-> NotArchived] /\ losses' = 0
  /\ pass' = <<>> /\ passes' = <<>> /\ marks' = {}

Next ==
  \/ \E g \in Groups : Take(g)
  \/ \E g \in Groups : Archive(g)
  \/ \E g \in Groups : Lose(g)
  \/ \E g \in Groups : Seed(g)
  \/ \E g \in Groups : Observe(g)
  \/ \E i \in 1..(PassesMax - 1) : Publish(i)
  \/ \E i \in 0..(PassesMax - 1), j \in 1..(PassesMax - 1),
        a \in 0..Len(Script[1]), b \in 0..Len(Script[2]) : Restore(i, j, a, b)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
IsRestored == result.status \in {"proved", "warned"}

\* Unless it has lost data, the archive holds everything that its marks claim.
MarkInv == losses = 0 => \A i \in marks, g \in Groups : archived[g].last >= passes[i + 1][g]

\* A successful restore contains at least the cut that it promised.
CompleteInv == IsRestored => \A g \in Groups : result.cut[g] >= result.promised[g]

\* The restored transfer is in a state that a running region could reach.
WholeInv ==
  result.status = "proved" /\ Workload = "transfer" =>
    \A s, t \in Steps : In(t, result.cut) /\ Phase(s) < Phase(t) => In(s, result.cut)

\* The index has the entry if and only if the table has the item, unless an
\* update is queued that will reconcile them.
IndexInv ==
  result.status = "proved" /\ Workload = "index" =>
    \/ result.requeued \/ result.cut[1] = 1
    \/ (result.cut[1] > 0) = (result.cut[2] > 0)
=============================================================================
