----------------------------- MODULE ChildRebuild -----------------------------
(***************************************************************************)
(* Recovery of a group that a split has just created, the child, when all  *)
(* its members lose their item stores. ItemRebuild relies on the group's   *)
(* archive. But a child's log starts at the split, and its archive begins  *)
(* only later, with a snapshot of its leader's items. Until then, its      *)
(* items are derived from the archive of its parent, which must therefore  *)
(* have begun before the split.                                            *)
(*                                                                         *)
(* The groups form a chain: g + 1 is the child of g. Group 1 was created   *)
(* empty, so its archive needs no snapshot.                                *)
(*                                                                         *)
(* Omitted, and why that is safe:                                          *)
(* - Members and slots. One member with items is enough to lead, and to    *)
(*   supply the others (ItemRebuild.tla).                                  *)
(* - The logs, which keep every slot that is not archived (Wal.tla).       *)
(* - Later children of a group. Each depends on the same archive as the    *)
(*   first.                                                                *)
(***************************************************************************)
EXTENDS Naturals

CONSTANTS
  GroupMax,  \* the maximum number of groups
  LossMax    \* the maximum number of losses

VARIABLES
  created,        \* the groups that exist
  rebuilding,     \* the groups in which no member has items
  begun,          \* the groups whose archive has begun
  begunEarly,     \* those of them whose archive began before they split
  splitArchived,  \* the groups whose archive holds their split and the items
                  \* that preceded it
  losses          \* history variable: the number of losses so far

vars == <<created, rebuilding, begun, begunEarly, splitArchived, losses>>

Groups == 1 .. GroupMax

TypeOK ==
  /\ {created, rebuilding, begun, begunEarly, splitArchived}
       \subseteq SUBSET Groups
  /\ losses \in 0 .. LossMax

Init ==
  /\ created = {1} /\ begun = {1} /\ begunEarly = {1}
  /\ rebuilding = {} /\ splitArchived = {}
  /\ losses = 0

HasLeader(g) == g \in created \ rebuilding
HasSplit(g) == g + 1 \in created

-------------------------------------------------------------------------------
Split(g) ==
  /\ HasLeader(g)
  /\ g + 1 \in Groups \ created
  /\ g \in begun
  /\ created' = created \cup {g + 1}
  /\ UNCHANGED <<rebuilding, begun, begunEarly, splitArchived, losses>>

\* The leader of g archives a snapshot. After a split, it lacks the child's items.
BeginArchive(g) ==
  /\ HasLeader(g)
  /\ g \notin begun
  /\ begun' = begun \cup {g}
  /\ begunEarly' = IF HasSplit(g) THEN begunEarly ELSE begunEarly \cup {g}
  /\ UNCHANGED <<created, rebuilding, splitArchived, losses>>

\* The leader of g archives its log up to the split.
ArchiveSplit(g) ==
  /\ HasLeader(g)
  /\ HasSplit(g)
  /\ g \in begunEarly \ splitArchived
  /\ splitArchived' = splitArchived \cup {g}
  /\ UNCHANGED <<created, rebuilding, begun, begunEarly, losses>>

\* All members of these groups lose their items.
LoseItems(groups) ==
  /\ losses < LossMax
  /\ groups # {} /\ groups \subseteq created
  /\ losses' = losses + 1
  /\ rebuilding' = rebuilding \cup groups
  /\ UNCHANGED <<created, begun, begunEarly, splitArchived>>

Rebuild(g) ==
  /\ g \in rebuilding
  /\ rebuilding' = rebuilding \ {g}
  /\ UNCHANGED <<created, begun, begunEarly, splitArchived, losses>>

CopyFromArchive(g) == g \in begun /\ Rebuild(g)

CopyFromParentArchive(g) ==
  /\ g \notin begun
  /\ g - 1 \in splitArchived
  /\ Rebuild(g)

Next ==
  \/ \E g \in Groups : Split(g)
  \/ \E g \in Groups : BeginArchive(g)
  \/ \E g \in Groups : ArchiveSplit(g)
  \/ \E groups \in SUBSET Groups : LoseItems(groups)
  \/ \E g \in Groups : CopyFromArchive(g)
  \/ \E g \in Groups : CopyFromParentArchive(g)

Spec == Init /\ [][Next]_vars

LiveSpec ==
  /\ Spec
  /\ \A g \in Groups :
       /\ WF_vars(BeginArchive(g))
       /\ WF_vars(ArchiveSplit(g))
       /\ WF_vars(CopyFromArchive(g))
       /\ WF_vars(CopyFromParentArchive(g))

-------------------------------------------------------------------------------
\* Lost items are rebuilt, even those of a child that has archived nothing.
HealsProp == \A g \in Groups : g \in rebuilding ~> g \notin rebuilding
===============================================================================
