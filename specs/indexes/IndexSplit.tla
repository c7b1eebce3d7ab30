----------------------------- MODULE IndexSplit -----------------------------
(***************************************************************************)
(* Groups split while an index is fed: the one that has the item, and the  *)
(* one that has its entries.  Marks stay where they were left, so that     *)
(* feeders of the parent and of its child may be at work for one item.     *)
(* They heed one count in each group of the index, which has the name of   *)
(* the group that both came from.                                          *)
(*                                                                         *)
(* Left out, and why that is safe:                                         *)
(*  - Where the item is read: whoever has it answers, or nobody (Split).   *)
(***************************************************************************)
EXTENDS IndexFeed, Sequences

CONSTANT Late   \* those of the feeders that feed from the child

VARIABLES
  cut,       \* the writes up to this one left their marks with the parent
  apart,     \* the count with which the group of the entries split; 0: it has not
  writers    \* auxiliary: for each write of the index, whether it came from the child

splitVars == <<vars, cut, apart, writers>>

SplitInit == Init /\ cut = WritesMax /\ apart = 0 /\ writers = <<>>

-----------------------------------------------------------------------------
Mine(f) == {m \in marks : (m.write > cut) = (f \in Late)}

TakeMine(f) ==
  /\ feeder[f].phase = "idle"
  /\ Mine(f) # {}
  /\ feeder' = [feeder EXCEPT ![f] = [Idle EXCEPT !.phase = "taken", !.marks = Mine(f)]]
  /\ UNCHANGED <<item, marks, index, count, sent, crashes, cut, apart, writers>>

Follow(f) == (Locate(f) \/ Read(f) \/ Clear(f) \/ Crash(f)) /\ UNCHANGED <<cut, apart, writers>>

WriteItem(k) == Write(k) /\ UNCHANGED <<cut, apart, writers>>

TakeWrite(w) ==
  /\ Apply(w)
  /\ writers' = Append(writers, w.by \in Late)
  /\ UNCHANGED <<cut, apart>>

RefuseWrite(w) == Refuse(w) /\ UNCHANGED <<cut, apart, writers>>

DeliverWrite == \E w \in sent : TakeWrite(w) \/ RefuseWrite(w)

(* A feeder learns of the split after it has located the parent, and begins again. *)
NoticeSplit(f) ==
  /\ feeder[f].phase = "located" /\ feeder[f].count < apart
  /\ feeder' = [feeder EXCEPT ![f] = Idle]
  /\ UNCHANGED <<item, marks, index, count, sent, crashes, cut, apart, writers>>

SplitTable ==
  /\ cut = WritesMax /\ item.write < WritesMax
  /\ cut' = item.write
  /\ UNCHANGED <<vars, apart, writers>>

(* What was made for the parent is refused there, and not sent on to the child. *)
SplitIndex ==
  /\ apart = 0
  /\ apart' = count + 1
  /\ count' = count + 1
  /\ writers' = Append(writers, FALSE)
  /\ UNCHANGED <<item, marks, index, feeder, sent, crashes, cut>>

SplitNext ==
  \/ \E k \in Keys \cup {None} : WriteItem(k)
  \/ \E f \in Feeders : TakeMine(f) \/ Follow(f) \/ NoticeSplit(f)
  \/ DeliverWrite
  \/ SplitTable
  \/ SplitIndex

SplitSpec == SplitInit /\ [][SplitNext]_splitVars
=============================================================================
