----------------------------- MODULE ChildRestart -----------------------------
(***************************************************************************)
(* This is the design of version 0.3, kept for the modules that extend it. *)
(* The code now follows ChildStart.tla, in which a child never waits.      *)
(*                                                                         *)
(* The restart of a node whose item store has lost a split. The replica of *)
(* the child has its log but no items. If the replica of the parent will   *)
(* apply the split again, the child waits for its share of the items.      *)
(* Otherwise it starts without them, and rebuilds them (ItemRebuild.tla).  *)
(*                                                                         *)
(* A waiting child does not vote, and its group may need that vote even to *)
(* replace it (Doubt.tla). So it waits only for as long as its parent will *)
(* apply the split. The parent may leave its group at any time, or copy    *)
(* items from after the split.                                             *)
(*                                                                         *)
(* The groups form a chain on one node: g + 1 is the child of g.           *)
(*                                                                         *)
(* Omitted, and why that is safe:                                          *)
(* - Other nodes. They tell a member that the split is committed, which    *)
(*   the fairness of ApplySplit assumes.                                   *)
(* - Later children of a group. Each waits for its own split.              *)
(***************************************************************************)
EXTENDS Naturals

CONSTANTS
  GroupMax,   \* the number of groups
  RestartMax  \* the maximum number of restarts

VARIABLES
  mode,       \* per group, what its replica does: "applying" its log to its
              \* items, "waiting" for its parent, "rebuilding" its items, or
              \* nothing, because it was "removed" from the group
  unapplied,  \* the groups whose log holds a split that their items lack
  restarts    \* history variable: the number of restarts so far

vars == <<mode, unapplied, restarts>>

Groups == 1 .. GroupMax
Parents == 1 .. GroupMax - 1

TypeOK ==
  /\ mode \in [Groups -> {"applying", "waiting", "rebuilding", "removed"}]
  /\ unapplied \subseteq Parents
  /\ restarts \in 0 .. RestartMax

Init ==
  /\ mode = [g \in Groups |-> "applying"]
  /\ unapplied = {}
  /\ restarts = 0

\* A parent that waits may yet get its own items, and then apply the split.
IsExpected(g) == g - 1 \in unapplied /\ mode[g - 1] \in {"applying", "waiting"}

-------------------------------------------------------------------------------
\* The item store comes back as it was before `first` split. The logs of the
\* groups in `untruncated` still hold their splits.
Restart(first, untruncated) ==
  /\ restarts < RestartMax
  /\ restarts' = restarts + 1
  /\ mode' = [g \in Groups |->
                IF g > first /\ mode[g] # "removed" THEN "waiting" ELSE mode[g]]
  /\ unapplied' = unapplied \cup {g \in untruncated : g >= first}

\* Group g applies its split again, and hands a waiting child its items.
ApplySplit(g) ==
  /\ g \in unapplied /\ mode[g] = "applying"
  /\ unapplied' = unapplied \ {g}
  /\ mode' = [mode EXCEPT ![g + 1] = IF @ = "waiting" THEN "applying" ELSE @]
  /\ UNCHANGED restarts

StartWithoutItems(g) ==
  /\ mode[g] = "waiting"
  /\ ~IsExpected(g)
  /\ mode' = [mode EXCEPT ![g] = "rebuilding"]
  /\ UNCHANGED <<unapplied, restarts>>

\* Group g installs items from after its split.
CopyItems(g) ==
  /\ mode[g] \in {"applying", "rebuilding"}
  /\ mode' = [mode EXCEPT ![g] = "applying"]
  /\ unapplied' = unapplied \ {g}
  /\ UNCHANGED restarts

\* The replica keeps its log, but no longer applies it.
Remove(g) ==
  /\ mode[g] # "removed"
  /\ mode' = [mode EXCEPT ![g] = "removed"]
  /\ UNCHANGED <<unapplied, restarts>>

Next ==
  \/ \E first \in Parents, untruncated \in SUBSET Parents :
       Restart(first, untruncated)
  \/ \E g \in Parents : ApplySplit(g)
  \/ \E g \in Groups : StartWithoutItems(g)
  \/ \E g \in Groups : CopyItems(g)
  \/ \E g \in Groups : Remove(g)

Spec == Init /\ [][Next]_vars

LiveSpec ==
  /\ Spec
  /\ \A g \in Parents : WF_vars(ApplySplit(g))
  /\ \A g \in Groups : WF_vars(StartWithoutItems(g))

-------------------------------------------------------------------------------
\* No child waits for ever, whatever becomes of its parent.
StartsProp == \A g \in Groups : mode[g] = "waiting" ~> mode[g] # "waiting"
===============================================================================
