---------------------------- MODULE PointInTime ----------------------------
(***************************************************************************)
(* A table is restored from the archive while it is written to and its     *)
(* groups split.  Each group gives a prefix of its log, and that prefix    *)
(* names the group that begins where it ends.  The archive is behind the   *)
(* logs, and that of a child begins with a snapshot, some time after the   *)
(* child itself.  The code is src/services/backup/tableHistory.ts.         *)
(*                                                                         *)
(* Left out, and why that is safe:                                         *)
(*  - Replicas, and damage to the archive (Replication, Wal).              *)
(*  - Other first groups of the table: they have other items.              *)
(*  - That each leader has its own clock, and that the archive knows times *)
(*    to the second: a restore is exact to that, and no more.              *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS PlacesMax, WritesMax, TimeMax

Places == 1..PlacesMax
(* In place of a time: all that was acknowledged before the request. *)
Latest == TimeMax + 1

VARIABLES
  now,       \* the second that is passing
  logs,      \* of each group, by the place at which it begins
  archived,  \* of each group: its first and last slot there, and when a child's began
  past,      \* the table at the end of each second; the code has no such thing
  point,     \* what is asked for, and the slots that are waited for
  acknowledged, \* the table at the request; the code has no such thing
  restored   \* of each place, what the groups have given

vars == <<now, logs, archived, past, point, acknowledged, restored>>

NotArchived == [first |-> 0, last |-> 0, at |-> 0]
NoPoint == [status |-> "none"]

Init ==
  /\ now = 1
  /\ logs = [g \in {1} |-> <<>>]
  /\ archived = [g \in {1} |-> NotArchived]
  /\ past = <<>>
  /\ point = NoPoint
  /\ acknowledged = <<>>
  /\ restored = <<>>

-----------------------------------------------------------------------------
Groups == DOMAIN logs
Min(S) == CHOOSE x \in S : \A y \in S : x <= y
Max(S) == CHOOSE x \in S : \A y \in S : x >= y
With(f, x, y) == [z \in DOMAIN f \cup {x} |-> IF z = x THEN y ELSE f[z]]

(* What group g says of itself after a slot: an item is the number of its *)
(* writes, and its places end where the next group begins.                *)
Slots(g, slot, kind) == {i \in 1..slot : logs[g][i].kind = kind}
Item(g, slot, p) ==
  Cardinality({i \in Slots(g, slot, "write") : logs[g][i].place = p})
Cuts(g, slot) == {logs[g][i].place : i \in Slots(g, slot, "split")}
Until(g, slot) == Min({p \in Cuts(g, slot) : p > g} \cup {PlacesMax + 1})

OwnerOf(p) == Max({g \in Groups : g <= p})
Table == [p \in Places |-> Item(OwnerOf(p), Len(logs[OwnerOf(p)]), p)]
Writes == Cardinality({w \in Places \X (1..WritesMax) : w[2] <= Table[w[1]]})
Appended(g, kind, p) == Append(logs[g], [kind |-> kind, place |-> p, at |-> now])

SlotAt(g, time) ==
  Cardinality({i \in 1..archived[g].last : logs[g][i].at <= time})

(* A group that split off after the request has no slot in the point. *)
SlotOf(g) ==
  IF point.time # Latest THEN SlotAt(g, point.time)
  ELSE Max({archived[g].first} \cup {point.slots[h] : h \in DOMAIN point.slots \cap {g}})

(* The groups that are read, from g on. *)
RECURSIVE Chain(_)
Chain(g) ==
  LET next == Until(g, SlotOf(g))
  IN {g} \cup (IF next \in Places THEN Chain(next) ELSE {})

(* The archive has nothing before its first slot, or after its last. *)
ItemGiven(g, p) ==
  Item(g, Min({Max({SlotOf(g), archived[g].first}), archived[g].last}), p)

Has(g, p) == g <= p /\ p < Until(g, SlotOf(g))
Reaches == \A g \in point.groups : archived[g].last >= point.slots[g]
IsBorn(g) == IF g = 1 THEN TRUE ELSE archived[g] # NotArchived
Tells(g) == point.time = Latest \/ archived[g].at <= point.time

-----------------------------------------------------------------------------
Advance ==
  /\ now <= TimeMax
  /\ now' = now + 1
  /\ past' = Append(past, Table)
  /\ UNCHANGED <<logs, archived, point, acknowledged, restored>>

Write(p) ==
  /\ Writes < WritesMax
  /\ logs' = With(logs, OwnerOf(p), Appended(OwnerOf(p), "write", p))
  /\ UNCHANGED <<now, archived, past, point, acknowledged, restored>>

(* It takes a slot, and the child's log goes on from there. *)
Split(p) ==
  /\ p \notin Groups
  /\ LET log == Appended(OwnerOf(p), "split", p)
     IN logs' = With(With(logs, OwnerOf(p), log), p, log)
  /\ archived' = With(archived, p, NotArchived)
  /\ UNCHANGED <<now, past, point, acknowledged, restored>>

(* All that a group has chosen; of a child at first as a snapshot. *)
Archive(g) ==
  /\ g \in Groups /\ archived[g].last < Len(logs[g])
  /\ archived' = [archived EXCEPT ![g] =
       [first |-> IF IsBorn(g) THEN @.first ELSE Len(logs[g]),
        last |-> Len(logs[g]),
        at |-> IF IsBorn(g) THEN @.at ELSE now]]
  /\ UNCHANGED <<now, logs, past, point, acknowledged, restored>>

(* A client names a second that is over, or none. *)
Request(time) ==
  /\ point = NoPoint /\ (time < now \/ time = Latest)
  /\ point' = [status |-> "asked", time |-> time, groups |-> Groups,
               slots |-> <<>>]
  /\ acknowledged' = Table
  /\ UNCHANGED <<now, logs, archived, past, restored>>

(* The groups tell how far they are, one after the other. *)
Mark(g) ==
  /\ point.status = "asked" /\ g \in point.groups \ DOMAIN point.slots
  /\ point' = [point EXCEPT !.slots = With(@, g, Len(logs[g]))]
  /\ UNCHANGED <<now, logs, archived, past, acknowledged, restored>>

(* A time between a split and the child's snapshot is refused. *)
Restore ==
  /\ point.status = "asked" /\ DOMAIN point.slots = point.groups
  /\ Reaches
  /\ \A g \in Chain(1) : IsBorn(g)
  /\ IF \A g \in Chain(1) : Tells(g)
     THEN /\ point' = [point EXCEPT !.status = "restored"]
          /\ restored' = [p \in Places |->
               {[group |-> g, item |-> ItemGiven(g, p)] :
                  g \in {g \in Chain(1) : Has(g, p)}}]
     ELSE point' = [point EXCEPT !.status = "refused"] /\ UNCHANGED restored
  /\ UNCHANGED <<now, logs, archived, past, acknowledged>>

Next ==
  \/ Advance
  \/ \E p \in Places : Write(p)
  \/ \E p \in Places : Split(p)
  \/ \E g \in Places : Archive(g)
  \/ \E time \in 1..Latest : Request(time)
  \/ \E g \in Places : Mark(g)
  \/ Restore

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(* No item is missed, and none is given twice. *)
OnceInv == \A p \in DOMAIN restored : Cardinality(restored[p]) = 1

(* A restore to a second is the table as it was then. *)
PrefixInv ==
  \A p \in DOMAIN restored : \A given \in restored[p] :
    point.time # Latest => given.item = past[point.time][p]

(* One without a time has all that was acknowledged before its request. *)
AcknowledgedInv ==
  \A p \in DOMAIN restored : \A given \in restored[p] :
    point.time = Latest => given.item >= acknowledged[p]
=============================================================================
