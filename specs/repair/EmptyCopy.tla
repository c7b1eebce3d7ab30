------------------------------ MODULE EmptyCopy -------------------------------
(***************************************************************************)
(* A disk holds one replica of a group. An initial member may start late,  *)
(* for example because its node has missed a split (ChildStart.tla). A     *)
(* healer may meanwhile build a copy on that disk, and retire it again.    *)
(* The copy must not keep the member from starting, because the group may  *)
(* need that vote even to admit the copy.                                  *)
(*                                                                         *)
(* So the first copy on a disk is "empty": it writes nothing until a peer  *)
(* answers. If the peer lists the member, the member starts instead.       *)
(*                                                                         *)
(* Versions up to 0.4 logged the copy's name at once. If that is still the *)
(* group's first record, it proves that the member never started. After    *)
(* truncation nothing does: a member that voted, was damaged and gave way  *)
(* to a copy leaves the same records. If such a copy has received entries, *)
(* it may have been chosen, so it gives way only in a stalled group.       *)
(*                                                                         *)
(* Omitted, and why that is safe:                                          *)
(* - The healer's rules. Here it may send any request at any time.         *)
(* - Ballots and items. A member that starts late is merely a slow one.    *)
(* - Fsyncs. A replica votes only once its state is durable. A copy that   *)
(*   loses all its entries in a crash is empty again, and a stale answer   *)
(*   may end it although it was chosen. It has not voted, and is replaced  *)
(*   like a member that has lost its disk.                                 *)
(* - An answer that lists no members, as from a group that no split has    *)
(*   created. Nobody asks again to create a member of such a group once it *)
(*   serves, so the copy proceeds.                                         *)
(* - Chains of splits. No step here depends on the group's parent.         *)
(***************************************************************************)
EXTENDS Naturals, Sequences

CONSTANT RecordMax  \* the maximum number of the group's records in the log

VARIABLES
  replica,    \* "none", an "empty" copy, a "copy" that may receive entries, one
              \* that is "filled" and may have been chosen, or the "member"
  records,    \* the group's records in the node's log
  history,    \* what the process knows of the group's past: see HistoryOf
  listed,     \* whether the member still belongs to the group
  stalled,    \* whether the peers that answer list it, and have no leader
  forgotten,  \* whether the log has ever lost records of an unknown group
  eager,      \* history variable: an earlier version has built a copy
  starts      \* history variable: how often the member was created

vars == <<replica, records, history, listed, stalled, forgotten, eager, starts>>

TypeOK ==
  /\ replica \in {"none", "empty", "copy", "filled", "member"}
  /\ records \in Seq({"name", "coveringName", "entries", "state", "end"})
  /\ history \in {"blank", "named", "copied", "used"}
  /\ {listed, stalled, forgotten, eager} \subseteq BOOLEAN
  /\ starts \in Nat

Init ==
  /\ replica = "none" /\ records = <<>> /\ history = "blank"
  /\ listed = TRUE /\ stalled = FALSE /\ forgotten = FALSE /\ eager = FALSE
  /\ starts = 0

HistoryOf(log) ==
  CASE log = <<>> -> "blank"
    [] log = <<"name">> -> "named"
    [] log = <<"name", "entries">> -> "copied"
    [] OTHER -> "used"

Write(newReplica, record) ==
  /\ Len(records) < RecordMax
  /\ replica' = newReplica
  /\ records' = Append(records, record)
  /\ history' = "used"

CreateMember == Write("member", "state") /\ starts' = starts + 1
CreateCopy == Write("copy", "name") /\ UNCHANGED starts

-------------------------------------------------------------------------------
\* The parent commits the split, or the request to create the group arrives.
\* Neither can recur after Forget (ChildStart.tla and Placement.tla).
Start ==
  /\ history = "blank" /\ ~forgotten
  /\ CreateMember
  /\ UNCHANGED <<listed, stalled, forgotten, eager>>

Build ==
  /\ replica = "none"
  /\ IF history = "used" THEN CreateCopy
     ELSE replica' = "empty" /\ UNCHANGED <<records, history, starts>>
  /\ UNCHANGED <<listed, stalled, forgotten, eager>>

\* An earlier version builds a copy. Restart is then the upgrade.
BuildEagerly ==
  /\ replica = "none"
  /\ CreateCopy
  /\ eager' = TRUE
  /\ UNCHANGED <<listed, stalled, forgotten>>

\* A peer answers. One that lags may list a member that has been replaced.
Hear(isListed) ==
  /\ replica = "empty"
  /\ listed => isListed
  /\ IF isListed /\ ~forgotten THEN CreateMember ELSE CreateCopy
  /\ UNCHANGED <<listed, stalled, forgotten, eager>>

Fill ==
  /\ replica = "copy"
  /\ Write("filled", "entries")
  /\ UNCHANGED <<listed, stalled, forgotten, eager, starts>>

Stall ==
  /\ ~stalled /\ stalled' = TRUE
  /\ UNCHANGED <<replica, records, history, listed, forgotten, eager, starts>>

GiveWay ==
  /\ history = "copied"
  /\ stalled /\ ~forgotten
  /\ CreateMember
  /\ UNCHANGED <<listed, stalled, forgotten, eager>>

\* The group replaces the member by a copy on any node.
Replace ==
  /\ listed /\ listed' = FALSE
  /\ UNCHANGED <<replica, records, history, stalled, forgotten, eager, starts>>

Retire ==
  /\ replica # "none"
  /\ IF replica = "empty" THEN replica' = "none" /\ UNCHANGED <<records, history>>
     ELSE Write("none", "end")
  /\ UNCHANGED <<listed, stalled, forgotten, eager, starts>>

\* The log drops the group's oldest records, and writes its current state again.
Truncate(count) ==
  /\ count <= Len(records)
  /\ records' = Append(SubSeq(records, count + 1, Len(records)),
                       IF replica = "none" THEN "end" ELSE "state")
  /\ UNCHANGED <<replica, history, listed, stalled, forgotten, eager, starts>>

Restart ==
  /\ history' = HistoryOf(records)
  /\ replica' = IF HistoryOf(records) = "named" THEN "empty"
                ELSE IF replica # "empty" THEN replica
                ELSE IF records = <<"state">> THEN "copy" ELSE "none"
  /\ UNCHANGED <<records, listed, stalled, forgotten, eager, starts>>

\* All records of the member are damaged, and a copy takes its place. The log
\* notes that the copy's name covers damage.
RebuildDamaged ==
  /\ replica = "member"
  /\ replica' = "copy" /\ records' = <<"coveringName">>
  /\ UNCHANGED <<history, listed, stalled, forgotten, eager, starts>>

\* All records are destroyed, and nothing shows whose they were.
Forget ==
  /\ records # <<>>
  /\ replica' = "none" /\ records' = <<>> /\ history' = "blank"
  /\ forgotten' = TRUE
  /\ UNCHANGED <<listed, stalled, eager, starts>>

Next ==
  \/ Start \/ Build \/ BuildEagerly
  \/ \E isListed \in BOOLEAN : Hear(isListed)
  \/ Fill \/ GiveWay \/ Stall \/ Replace \/ Retire
  \/ \E count \in 1 .. RecordMax : Truncate(count)
  \/ Restart \/ RebuildDamaged \/ Forget

Spec == Init /\ [][Next]_vars

LiveSpec == Spec /\ WF_vars(Restart) /\ SF_vars(Hear(TRUE)) /\ WF_vars(GiveWay)

-------------------------------------------------------------------------------
\* A member that may have made promises is never created again.
OnceInv == starts <= 1

IsAwaited == listed /\ starts = 0 /\ ~forgotten

\* Whatever healers have sent, a member that the group awaits can still start.
NotDisplacedInv == IsAwaited /\ ~eager => history = "blank"

\* A copy that may have been chosen gives way only where it is of no use.
KeepsCopyProp == [][replica = "filled" /\ replica' = "member" => stalled]_vars

\* After an upgrade, the copy of an earlier version gives way too.
IsStranded ==
  /\ IsAwaited
  /\ records = <<"name">> \/ (records = <<"name", "entries">> /\ stalled)
UpgradeProp == IsStranded ~> ~IsStranded
YieldsProp == [][IsStranded /\ replica = "empty" => replica' # "copy"]_vars
===============================================================================
