--------------------------- MODULE IndexBackfill ---------------------------
(***************************************************************************)
(* A global secondary index is made for a table that is there already and  *)
(* is written to, and dropped again.                                       *)
(*                                                                         *)
(* Whoever writes items knows their table as it was a while ago, so no     *)
(* writer can be trusted to know the index.  The group of the items decides*)
(* instead: from one entry of its log on, the fence, every write leaves a  *)
(* mark for the index, and before it none does.  Then a feeder goes through*)
(* the items.  For each it does what it would do for a mark that names the *)
(* entry of the item as it was found; what changes the item later leaves a *)
(* mark of its own.                                                        *)
(*                                                                         *)
(* To drop an index, its groups are told first to take no entries of it any*)
(* more.  After that its entries go.                                       *)
(*                                                                         *)
(* Left out, and why that is safe:                                         *)
(*  - Other items: an index is filled once each was filled, and they share *)
(*    nothing but the count, which only refuses more with more of them.    *)
(*  - How writers come to know the index: a write that names it too early  *)
(*    leaves no mark for it; one that does not name it is refused after the*)
(*    fence, and made again with what the table is now.                    *)
(***************************************************************************)
EXTENDS IndexFeed

VARIABLES
  fenced,    \* writes of the item leave marks for the index
  life       \* of the index: it is made, filled, then gone, and emptied

allVars == <<vars, fenced, life>>

BackfillInit == Init /\ fenced = FALSE /\ life = "made"

-----------------------------------------------------------------------------
(* Before the fence, nobody is told of a write. *)
WriteUnmarked(k) ==
  /\ ~fenced
  /\ item.write < WritesMax
  /\ item' = [key |-> k, write |-> item.write + 1]
  /\ UNCHANGED <<marks, index, count, feeder, sent, crashes, fenced, life>>

WriteMarked(k) ==
  /\ fenced
  /\ Write(k)
  /\ UNCHANGED <<fenced, life>>

Fence ==
  /\ ~fenced
  /\ fenced' = TRUE
  /\ UNCHANGED <<vars, life>>

(* No write has the number 0. *)
Found == [write |-> 0, keys |-> {item.key} \ {None}]

Fills(f) == \E m \in feeder[f].marks : m.write = 0

(* A feeder finds the item on its way through the table, and goes on as with a mark. *)
Find(f) ==
  /\ life = "made"
  /\ fenced
  /\ feeder[f].phase = "idle"
  /\ feeder' = [feeder EXCEPT ![f] =
       [Idle EXCEPT !.phase = IF Found.keys = {} THEN "applied" ELSE "taken", !.marks = {Found}]]
  /\ UNCHANGED <<item, marks, index, count, sent, crashes, fenced, life>>

Feed(f) == (Take(f) \/ Locate(f) \/ Read(f) \/ Crash(f)) /\ UNCHANGED <<fenced, life>>

(* With the last item the index is filled, and may be read. *)
End(f) ==
  /\ life' = IF Fills(f) /\ life = "made" THEN "filled" ELSE life
  /\ Clear(f)
  /\ UNCHANGED fenced

IsTaken == life \in {"made", "filled"}

TakeEntries(w) == IsTaken /\ Apply(w) /\ UNCHANGED <<fenced, life>>

(* A dropped index takes only deletions, and its feeder is told that all is well. *)
PassOver(w) ==
  /\ ~IsTaken
  /\ w \in sent
  /\ w.count = count
  /\ count' = count + 1
  /\ sent' = sent \ {w}
  /\ index' = [k \in Keys |-> IF k \in Touched(w) /\ Entry(w, k) = 0 THEN 0 ELSE index[k]]
  /\ Tell(w, "applied")
  /\ UNCHANGED <<item, marks, crashes, fenced, life>>

(* No mark is stored for an item that was found, so its feeder tries again itself. *)
Retry(w) ==
  /\ w.count # count
  /\ sent' = sent \ {w}
  /\ feeder' = [feeder EXCEPT ![w.by] = [Idle EXCEPT !.phase = "taken", !.marks = w.marks]]
  /\ UNCHANGED <<item, marks, index, count, crashes>>

RefuseEntries(w) ==
  /\ IF Waits(w) /\ Fills(w.by) THEN Retry(w) ELSE Refuse(w)
  /\ UNCHANGED <<fenced, life>>

DeliverEntries == \E w \in sent : TakeEntries(w) \/ PassOver(w) \/ RefuseEntries(w)

Drop ==
  /\ IsTaken
  /\ life' = "gone"
  /\ UNCHANGED <<vars, fenced>>

Empty ==
  /\ life = "gone"
  /\ life' = "emptied"
  /\ index' = [k \in Keys |-> 0]
  /\ UNCHANGED <<item, marks, count, feeder, sent, crashes, fenced>>

Work ==
  \/ Fence
  \/ \E f \in Feeders : Find(f) \/ Feed(f) \/ End(f)
  \/ DeliverEntries

BackfillNext ==
  \/ \E k \in Keys \cup {None} : WriteUnmarked(k) \/ WriteMarked(k)
  \/ Work
  \/ Drop
  \/ Empty

BackfillSpec == BackfillInit /\ [][BackfillNext]_allVars

BackfillFairness ==
  /\ WF_allVars(Fence)
  /\ \A f \in Feeders :
       /\ SF_allVars(Find(f))
       /\ SF_allVars(Take(f) /\ UNCHANGED <<fenced, life>>)
       /\ WF_allVars(Locate(f) /\ UNCHANGED <<fenced, life>>)
       /\ WF_allVars(Read(f) /\ UNCHANGED <<fenced, life>>)
       /\ WF_allVars(End(f))
  /\ WF_allVars(DeliverEntries)

LiveBackfillSpec == BackfillSpec /\ BackfillFairness

-----------------------------------------------------------------------------
BackfillTypeOK == TypeOK /\ fenced \in BOOLEAN /\ life \in {"made", "filled", "gone", "emptied"}

(* Once it is filled it is as any other index: without marks it is as the item is. *)
FilledInv == life = "filled" /\ marks = {} => index = Right

(* Nothing of it comes back, whatever was on its way. *)
EmptiedInv == life = "emptied" => \A k \in Keys : index[k] = 0

FilledProp == <>(life # "made")
=============================================================================
