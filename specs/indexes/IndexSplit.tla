----------------------------- MODULE IndexSplit -----------------------------
(***************************************************************************)
(* Extends IndexFeed with splits of the group that holds the item and of   *)
(* the group that holds its index entries.                                 *)
(*                                                                         *)
(* Marks stay in the group in which they were written, so feeders of both  *)
(* the parent and the child may be working on the same item. They must     *)
(* therefore share one write counter in each index group. The counter is   *)
(* named after the original group from which both descend.                 *)
(*                                                                         *)
(* Omitted, and why that is safe:                                          *)
(* - Which group the item is read from. Either its current owner answers,  *)
(*   or the read fails (Split).                                            *)
(***************************************************************************)
EXTENDS IndexFeed, Sequences

CONSTANT Late   \* the feeders that process the child's marks

VARIABLES
  cut,       \* the item's last write whose mark is in the parent
  apart,     \* the counter's value when the index group split, or 0 if it has not
  writers    \* history variable: for each index write, whether a feeder of the
             \* child made it

splitVars == <<vars, cut, apart, writers>>

SplitInit == Init /\ cut = WritesMax /\ apart = 0 /\ writers = <<>>

-----------------------------------------------------------------------------
\* The marks stored in the group that feeder f works for.
Mine(f) == {m \in marks : (m.write > cut) = (f \in Late)}

\* Feeder f picks up all the marks of its own group.
TakeMine(f) ==
  /\ feeder[f].phase = "idle"
  /\ Mine(f) # {}
  /\ feeder' = [feeder EXCEPT ![f] = [Idle EXCEPT !.phase = "taken", !.marks = Mine(f)]]
  /\ UNCHANGED <<item, marks, index, count, sent, crashes, cut, apart, writers>>

\* The remaining steps of feeder f, which splits do not change.
Follow(f) == (Locate(f) \/ Read(f) \/ Clear(f) \/ Crash(f)) /\ UNCHANGED <<cut, apart, writers>>

WriteItem(k) == Write(k) /\ UNCHANGED <<cut, apart, writers>>

\* The index applies write w, and `writers` records whether it came from a
\* feeder of the child (one in Late).
TakeWrite(w) ==
  /\ Apply(w)
  /\ writers' = Append(writers, w.by \in Late)
  /\ UNCHANGED <<cut, apart>>

\* The index rejects write w, whose counter is stale.
RefuseWrite(w) == Refuse(w) /\ UNCHANGED <<cut, apart, writers>>

DeliverWrite == \E w \in sent : TakeWrite(w) \/ RefuseWrite(w)

\* Feeder f learns that the index group has split since f read its counter, and
\* starts over.
NoticeSplit(f) ==
  /\ feeder[f].phase = "located" /\ feeder[f].count < apart
  /\ feeder' = [feeder EXCEPT ![f] = Idle]
  /\ UNCHANGED <<item, marks, index, count, sent, crashes, cut, apart, writers>>

\* The item's group splits, and the item moves to the child.
SplitTable ==
  /\ cut = WritesMax /\ item.write < WritesMax
  /\ cut' = item.write
  /\ UNCHANGED <<vars, apart, writers>>

\* The index group splits, which advances the counter. Writes prepared before
\* the split are therefore refused, and are not forwarded to the child.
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
