------------------------------ MODULE ChildStart ------------------------------
(***************************************************************************)
(* How one member of a group that splits, the parent, starts its replica   *)
(* of the new group, the child, and how that replica gets its items.       *)
(*                                                                         *)
(* The committed log entry creates the replica, whatever has become of the *)
(* parent's items. The replica votes from then on. If the parent's items   *)
(* pass through the split, it inherits its share. Otherwise it rebuilds    *)
(* them like any replica (ItemRebuild.tla), by asking each source in turn. *)
(* All sources but one may fail for ever, and the parent need not recover. *)
(*                                                                         *)
(* Versions up to 0.3 could commit the entry without creating the replica. *)
(* It is then created from the log or, after truncation, from the link to  *)
(* the child in the parent's items and a peer's report of the slot.        *)
(*                                                                         *)
(* Omitted, and why that is safe:                                          *)
(* - Ballots, and a crash before the replica's first record is durable     *)
(*   (Birth.tla). That record precedes the parent's commit index in the    *)
(*   node's log, so the parent then commits the entry again.               *)
(* - Chains of splits. A child commits its log with or without items, so   *)
(*   it is the parent in another instance of this spec.                    *)
(* - Damage that is still in the log. The node then creates a replica in   *)
(*   doubt (Doubt.tla), or none.                                           *)
(* - Why the archive can supply a young child's items (ChildRebuild.tla).  *)
(***************************************************************************)
EXTENDS Naturals, Sequences

CONSTANTS
  SourceMax,  \* the number of sources: the leader, the archive, other members
  RestartMax  \* the maximum number of restarts

VARIABLES
  entry,      \* the split in the parent's log on this node
  parent,     \* the parent's items: "before" or "after" the split, or "lost"
  child,      \* the child's replica: "absent" if the log has no trace of it,
              \* "rebuilding" its items, "installing" those of a source,
              \* "ready", or "ended" because the group moved or was dropped
  forgotten,  \* whether the log has ever lost records of an unknown group
  failed,     \* the sources that have failed, the most recent one last
  down,       \* the sources that will never answer again
  skipped,    \* history variable: an earlier version committed the entry
  starts,     \* history variable: how often the replica was created
  restarts    \* history variable: the number of restarts so far

vars ==
  <<entry, parent, child, forgotten, failed, down, skipped, starts, restarts>>

\* In order of preference.
Sources == 1 .. SourceMax
ParentItems == {"before", "after", "lost"}

TypeOK ==
  /\ entry \in {"uncommitted", "committed", "truncated"}
  /\ parent \in ParentItems
  /\ child \in {"absent", "rebuilding", "installing", "ready", "ended"}
  /\ {forgotten, skipped} \subseteq BOOLEAN
  /\ failed \in Seq(Sources)
  /\ down \subseteq Sources
  /\ starts \in Nat
  /\ restarts \in 0 .. RestartMax

Init ==
  /\ entry = "uncommitted" /\ parent = "before" /\ child = "absent"
  /\ forgotten = FALSE /\ skipped = FALSE
  /\ failed = <<>> /\ down = {}
  /\ starts = 0 /\ restarts = 0

LacksItems == child \in {"rebuilding", "installing"}

\* The best source that has not failed, or else the one that failed longest ago.
NextSource ==
  LET untried == Sources \ {failed[i] : i \in DOMAIN failed}
  IN  IF untried = {} THEN Head(failed)
      ELSE CHOOSE s \in untried : \A t \in untried : s <= t

Become(phase) ==
  /\ child' = phase
  /\ starts' = IF child = "absent" /\ phase \in {"rebuilding", "ready"}
               THEN starts + 1 ELSE starts
  /\ failed' = IF phase \in {"rebuilding", "installing"} THEN failed ELSE <<>>

\* The parent's items pass through the split. They give up the child's share,
\* which is discarded unless the child takes it.
HandOver ==
  /\ parent' = "after"
  /\ Become(IF child \in {"absent", "rebuilding"} THEN "ready" ELSE child)

-------------------------------------------------------------------------------
CommitSplit ==
  /\ entry = "uncommitted"
  /\ entry' = "committed"
  /\ IF parent = "before" THEN HandOver
     ELSE /\ Become(IF child = "absent" THEN "rebuilding" ELSE child)
          /\ UNCHANGED parent
  /\ UNCHANGED <<forgotten, down, skipped, restarts>>

\* Items from before the split catch up with the log.
ApplySplit ==
  /\ entry = "committed" /\ parent = "before"
  /\ HandOver
  /\ UNCHANGED <<entry, forgotten, down, skipped, restarts>>

\* An earlier version commits the entry after it has copied later items.
SkipSplit ==
  /\ entry = "uncommitted" /\ parent = "after" /\ child = "absent"
  /\ entry' = "committed" /\ skipped' = TRUE
  /\ UNCHANGED <<parent, child, forgotten, failed, down, starts, restarts>>

StartFromLog ==
  /\ entry = "committed" /\ child = "absent"
  /\ Become("rebuilding")
  /\ UNCHANGED <<entry, parent, forgotten, down, skipped, restarts>>

StartFromPeer ==
  /\ parent = "after" /\ child = "absent"
  /\ ~forgotten
  /\ Become("rebuilding")
  /\ UNCHANGED <<entry, parent, forgotten, down, skipped, restarts>>

RebuildParent(items) ==
  /\ parent = "lost" /\ items # "lost"
  /\ entry = "truncated" => items = "after"
  /\ parent' = items
  /\ UNCHANGED <<entry, child, forgotten, failed, down, skipped, starts, restarts>>

Truncate ==
  /\ entry = "committed" /\ parent # "before"
  /\ entry' = "truncated"
  /\ UNCHANGED <<parent, child, forgotten, failed, down, skipped, starts, restarts>>

\* The node restarts without the child's items, and without the commit index of
\* an entry that is still in the log.
Restart(items) ==
  /\ restarts < RestartMax
  /\ items = "lost" \/ (items = "before" /\ entry # "truncated")
  /\ restarts' = restarts + 1
  /\ parent' = items
  /\ entry' = IF entry = "truncated" THEN entry ELSE "uncommitted"
  /\ child' = IF child \in {"absent", "ended"} THEN child ELSE "rebuilding"
  /\ failed' = <<>>
  /\ UNCHANGED <<forgotten, down, skipped, starts>>

\* All records of the child were destroyed, and the damage has been truncated.
\* So has the entry, which is older.
Forget ==
  /\ entry = "truncated" /\ child # "absent"
  /\ forgotten' = TRUE
  /\ Become("absent")
  /\ UNCHANGED <<entry, parent, down, skipped, restarts>>

End ==
  /\ child # "ended"
  /\ Become("ended")
  /\ UNCHANGED <<entry, parent, forgotten, down, skipped, restarts>>

Break(s) ==
  /\ s \notin down /\ down \cup {s} # Sources
  /\ down' = down \cup {s}
  /\ UNCHANGED <<entry, parent, child, forgotten, failed, skipped, starts, restarts>>

\* The source sends its first items, or its last.
Receive ==
  /\ LacksItems /\ NextSource \notin down
  /\ Become(IF child = "rebuilding" THEN "installing" ELSE "ready")
  /\ UNCHANGED <<entry, parent, forgotten, down, skipped, restarts>>

\* The source reports an error, or the wait for it reaches its limit.
GiveUp ==
  /\ LacksItems /\ NextSource \in down
  /\ child' = "rebuilding"
  /\ failed' = Append(SelectSeq(failed, LAMBDA s : s # NextSource), NextSource)
  /\ UNCHANGED <<entry, parent, forgotten, down, skipped, starts, restarts>>

\* A healthy source may fail too, for example while it restarts.
Interrupt ==
  /\ LacksItems /\ NextSource \notin down
  /\ restarts < RestartMax
  /\ restarts' = restarts + 1
  /\ child' = "rebuilding"
  /\ failed' = Append(SelectSeq(failed, LAMBDA s : s # NextSource), NextSource)
  /\ UNCHANGED <<entry, parent, forgotten, down, skipped, starts>>

Next ==
  \/ CommitSplit \/ ApplySplit \/ SkipSplit \/ StartFromLog \/ StartFromPeer
  \/ \E items \in ParentItems : RebuildParent(items)
  \/ \E items \in ParentItems : Restart(items)
  \/ Truncate \/ Forget \/ End
  \/ \E s \in Sources : Break(s)
  \/ Receive \/ GiveUp \/ Interrupt

Spec == Init /\ [][Next]_vars

LiveSpec ==
  /\ Spec
  /\ WF_vars(StartFromLog) /\ WF_vars(StartFromPeer)
  /\ WF_vars(Receive) /\ WF_vars(GiveUp)

-------------------------------------------------------------------------------
\* A replica that may have made promises is never created again.
OnceInv == starts <= 1

\* A member that has committed the split has created the child.
StartedInv == entry # "uncommitted" /\ child = "absent" => skipped \/ forgotten

\* A share that the child lacks is discarded only while a source is sending it.
KeepsItemsProp ==
  [][parent = "before" /\ parent' = "after" => child' # "rebuilding"]_vars

\* A skipped child starts, if the parent still has the entry or has items.
IsStranded ==
  /\ child = "absent" /\ ~forgotten
  /\ entry = "committed" \/ parent = "after"
StartsProp == IsStranded ~> ~IsStranded

\* One healthy source is enough.
HealsProp == LacksItems ~> ~LacksItems
===============================================================================
