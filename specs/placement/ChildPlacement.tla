--------------------------- MODULE ChildPlacement ---------------------------
(***************************************************************************)
(* How a table is deleted while one of its groups splits.  The parent's    *)
(* log tells its members to fork a child, each on its own disk.  The       *)
(* child's number stands in the table's record before anybody asks for     *)
(* that; and a child is struck off only once most disks have dropped its   *)
(* number, even if nobody has seen it, since until then it may come.       *)
(*                                                                         *)
(* And how a split is given up.  Any splitter goes on with a number that   *)
(* it finds in the record, and its requests may come at any time.  So the  *)
(* record names a generation of the parent, the child is asked for in no   *)
(* other, and it is struck off only once that one is over.  What stands in *)
(* no record is dropped, with its items.                                   *)
(*                                                                         *)
(* Left out, and why that is safe:                                         *)
(*  - What the groups hold, and who serves which key while they split: a   *)
(*    deleted table has neither.                                           *)
(*  - Lost disks: they fork nothing (Placement).                           *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets, Quorum

CONSTANTS
  Disks,       \* the members of the parent, and so of the child
  Splitters,   \* control planes, and runs of `triad split`
  Generations  \* so many the parent has at most

VARIABLES
  table,      \* what its record says: active, deleting, deleted
  child,      \* what the record says of the child: none, listed, born, refused, ended
  reserved,   \* the generation that the record names
  generation, \* of the parent, until it splits
  working,    \* by splitters: the generation that each asks in, or 0
  givenUp,    \* the splitters that have seen theirs end without a split
  asked,      \* the generations that it was asked in
  split,      \* the parent's log has the entry
  parents,    \* the disks with a replica of the parent
  children,   \* those with one of the child
  dropped     \* those that will not bear the child any more

asking == <<reserved, generation, working, givenUp, asked>>
vars == <<table, child, asking, split, parents, children, dropped>>

TypeOK ==
  /\ table \in {"active", "deleting", "deleted"}
  /\ child \in {"none", "listed", "born", "refused", "ended"}
  /\ reserved \in 1..Generations /\ generation \in 1..Generations
  /\ working \in [Splitters -> 0..Generations]
  /\ givenUp \subseteq Splitters
  /\ asked \subseteq 1..Generations /\ split \in BOOLEAN
  /\ parents \subseteq Disks /\ children \subseteq Disks /\ dropped \subseteq Disks

Init ==
  /\ table = "active"
  /\ child = "none"
  /\ reserved = 1 /\ generation = 1
  /\ working = [s \in Splitters |-> 0]
  /\ givenUp = {}
  /\ asked = {} /\ split = FALSE
  /\ parents = Disks
  /\ children = {} /\ dropped = {}

-----------------------------------------------------------------------------
Reserve ==
  /\ table = "active"
  /\ child = "none"
  /\ child' = "listed"
  /\ reserved' = generation
  /\ UNCHANGED <<table, generation, working, givenUp, asked, split, parents,
                 children, dropped>>

(* A splitter takes the number up: the one that reserved it, or another. *)
GoOn(s) ==
  /\ table = "active" /\ child = "listed"
  /\ working[s] = 0
  /\ working' = [working EXCEPT ![s] = reserved]
  /\ UNCHANGED <<table, child, reserved, generation, givenUp, asked, split,
                 parents, children, dropped>>

(* It does not look at the record again. *)
Ask(s) ==
  /\ working[s] = generation /\ ~split
  /\ asked' = asked \cup {working[s]}
  /\ UNCHANGED <<table, child, reserved, generation, working, givenUp, split,
                 parents, children, dropped>>

(* A splitter that was refused writes the next one, or another child comes. *)
EndGeneration ==
  /\ ~split /\ generation < Generations
  /\ generation' = generation + 1
  /\ UNCHANGED <<table, child, reserved, working, givenUp, asked, split,
                 parents, children, dropped>>

(* It reads that the parent has another generation, and not this child. *)
GiveUp(s) ==
  /\ working[s] \notin {0, generation}
  /\ ~split
  /\ givenUp' = givenUp \cup {s}
  /\ UNCHANGED <<table, child, reserved, generation, working, asked, split,
                 parents, children, dropped>>

(* Some time later it strikes the child off. *)
RefuseChild(s) ==
  /\ s \in givenUp
  /\ table = "active" /\ child = "listed"
  /\ child' = "refused"
  /\ UNCHANGED <<table, asking, split, parents, children, dropped>>

(* While most of its members are there, the parent can choose the entry. *)
Split ==
  /\ generation \in asked /\ ~split
  /\ IsQuorum(parents, Disks)
  /\ split' = TRUE
  /\ UNCHANGED <<table, child, asking, parents, children, dropped>>

(* A splitter reads that the parent has this child, and records that. *)
Confirm(s) ==
  /\ working[s] # 0 /\ split
  /\ table = "active" /\ child = "listed"
  /\ child' = "born"
  /\ UNCHANGED <<table, asking, split, parents, children, dropped>>

(* A member applies the entry. *)
Fork(d) ==
  /\ split
  /\ d \in parents
  /\ d \notin children \cup dropped
  /\ children' = children \cup {d}
  /\ UNCHANGED <<table, child, asking, split, parents, dropped>>

Delete ==
  /\ table = "active"
  /\ table' = "deleting"
  /\ child' = IF child = "born" THEN "listed" ELSE child
  /\ UNCHANGED <<asking, split, parents, children, dropped>>

DropParent(d) ==
  /\ table # "active"
  /\ d \in parents
  /\ parents' = parents \ {d}
  /\ UNCHANGED <<table, child, asking, split, children, dropped>>

(* Also on a disk that has not forked it yet: now it never will. *)
DropChild(d) ==
  /\ table # "active"
  /\ child \in {"listed", "ended"}
  /\ d \notin dropped
  /\ children' = children \ {d}
  /\ dropped' = dropped \cup {d}
  /\ UNCHANGED <<table, child, asking, split, parents>>

ParentEnded == ~IsQuorum(parents, Disks)

(* Most of its members are gone for good. *)
EndChild ==
  /\ table = "deleting"
  /\ child = "listed"
  /\ IsQuorum(dropped, Disks)
  /\ child' = "ended"
  /\ UNCHANGED <<table, asking, split, parents, children, dropped>>

Strike ==
  /\ table = "deleting"
  /\ child # "listed"
  /\ ParentEnded
  /\ table' = "deleted"
  /\ UNCHANGED <<child, asking, split, parents, children, dropped>>

Next ==
  \/ Reserve
  \/ \E s \in Splitters : GoOn(s)
  \/ \E s \in Splitters : Ask(s)
  \/ EndGeneration
  \/ \E s \in Splitters : GiveUp(s)
  \/ \E s \in Splitters : RefuseChild(s)
  \/ Split
  \/ \E s \in Splitters : Confirm(s)
  \/ \E d \in Disks : Fork(d)
  \/ Delete
  \/ \E d \in Disks : DropParent(d)
  \/ \E d \in Disks : DropChild(d)
  \/ EndChild
  \/ Strike

Spec == Init /\ [][Next]_vars

Fairness ==
  /\ \A d \in Disks : WF_vars(DropParent(d)) /\ WF_vars(DropChild(d))
  /\ WF_vars(EndChild) /\ WF_vars(Strike)

LiveSpec == Spec /\ Fairness

-----------------------------------------------------------------------------
(* Nothing of a deleted table serves, whatever comes late. *)
DeletedInv == table = "deleted" => ~IsQuorum(parents, Disks) /\ ~IsQuorum(children, Disks)

(* A child that has items is never struck off a table that stays. *)
ListedInv == split => child # "refused"

DeletedProp == table = "deleting" ~> table = "deleted"
=============================================================================
