----------------------------- MODULE IndexFeed -----------------------------
(***************************************************************************)
(* How the entries of a global secondary index follow the items of its     *)
(* table.  They stand in other groups, so no entry of a log writes both.   *)
(* The entry that writes an item leaves a mark beside it, which names the  *)
(* entries of the index that may have to change.  A feeder takes marks,    *)
(* reads where the index stands, then the item, and writes what follows    *)
(* from it, if the index still stands there.  Only then the marks go.      *)
(*                                                                         *)
(* Any number of feeders may be at work, crash, and be late.               *)
(*                                                                         *)
(* Left out, and why that is safe:                                         *)
(*  - Other items: their marks and entries have other keys.                *)
(*  - Other groups of the index: each has a count of its own, and marks go *)
(*    when all have taken what follows from them.                          *)
(*  - The logs of both groups: a write happens once, or not (Replication). *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
  Feeders,
  Keys,        \* where the item's entry may stand in the index
  WritesMax,
  CrashMax

None == "none"

VARIABLES
  item,      \* where its entry belongs, and how often it was written
  marks,     \* left by writes: which, and the keys that it touched
  index,     \* of each key the write whose entry stands there; 0: none
  count,     \* how often the index was written
  feeder,    \* what each feeder has read so far
  sent,      \* writes on their way to the index
  crashes    \* auxiliary: crashes so far

vars == <<item, marks, index, count, feeder, sent, crashes>>

Idle == [phase |-> "idle", marks |-> {}, count |-> 0, item |-> [key |-> None, write |-> 0]]

Init ==
  /\ item = [key |-> None, write |-> 0]
  /\ marks = {}
  /\ index = [k \in Keys |-> 0]
  /\ count = 0
  /\ feeder = [f \in Feeders |-> Idle]
  /\ sent = {}
  /\ crashes = 0

-----------------------------------------------------------------------------
(* The item is written, and its mark with it, unless no entry can change. *)
Write(k) ==
  /\ item.write < WritesMax
  /\ item' = [key |-> k, write |-> item.write + 1]
  /\ LET keys == {item.key, k} \ {None}
     IN marks' = IF keys = {} THEN marks
                 ELSE marks \cup {[write |-> item.write + 1, keys |-> keys]}
  /\ UNCHANGED <<index, count, feeder, sent, crashes>>

(* Any of them, in any order: those that wait for a group that is away are passed. *)
Take(f) ==
  /\ feeder[f].phase = "idle"
  /\ \E some \in (SUBSET marks) \ {{}} :
       feeder' = [feeder EXCEPT ![f] = [Idle EXCEPT !.phase = "taken", !.marks = some]]
  /\ UNCHANGED <<item, marks, index, count, sent, crashes>>

(* Where the index stands: before the item is read, so that nothing newer is overwritten. *)
Locate(f) ==
  /\ feeder[f].phase = "taken"
  /\ feeder' = [feeder EXCEPT ![f].phase = "located", ![f].count = count]
  /\ UNCHANGED <<item, marks, index, count, sent, crashes>>

Read(f) ==
  /\ feeder[f].phase = "located"
  /\ feeder' = [feeder EXCEPT ![f].phase = "sent", ![f].item = item]
  /\ sent' = sent \cup {[by |-> f, count |-> feeder[f].count, item |-> item,
                         marks |-> feeder[f].marks]}
  /\ UNCHANGED <<item, marks, index, count, crashes>>

(***************************************************************************)
(* The index takes a write that was made for where it stands, and no other.*)
(* Its feeder is told, if it still waits for this one.                     *)
(***************************************************************************)
Entry(w, k) == IF w.item.key = k THEN w.item.write ELSE 0

Touched(w) == UNION {m.keys : m \in w.marks}

Waits(w) ==
  /\ feeder[w.by].phase = "sent"
  /\ feeder[w.by].count = w.count
  /\ feeder[w.by].item = w.item
  /\ feeder[w.by].marks = w.marks

Tell(w, phase) ==
  feeder' = IF ~Waits(w) THEN feeder
            ELSE IF phase = "idle" THEN [feeder EXCEPT ![w.by] = Idle]
            ELSE [feeder EXCEPT ![w.by].phase = phase]

Apply(w) ==
  /\ w \in sent
  /\ w.count = count
  /\ index' = [k \in Keys |-> IF k \in Touched(w) THEN Entry(w, k) ELSE index[k]]
  /\ count' = count + 1
  /\ sent' = sent \ {w}
  /\ Tell(w, "applied")
  /\ UNCHANGED <<item, marks, crashes>>

Refuse(w) ==
  /\ w \in sent
  /\ w.count # count
  /\ sent' = sent \ {w}
  /\ Tell(w, "idle")
  /\ UNCHANGED <<item, marks, index, count, crashes>>

Deliver == \E w \in sent : Apply(w) \/ Refuse(w)

(* The marks that were taken go; later ones stay. *)
Clear(f) ==
  /\ feeder[f].phase = "applied"
  /\ marks' = marks \ feeder[f].marks
  /\ feeder' = [feeder EXCEPT ![f] = Idle]
  /\ UNCHANGED <<item, index, count, sent, crashes>>

(* What it has sent may still arrive. *)
Crash(f) ==
  /\ feeder[f].phase # "idle"
  /\ crashes < CrashMax
  /\ crashes' = crashes + 1
  /\ feeder' = [feeder EXCEPT ![f] = Idle]
  /\ UNCHANGED <<item, marks, index, count, sent>>

Next ==
  \/ \E k \in Keys \cup {None} : Write(k)
  \/ \E f \in Feeders : Take(f) \/ Locate(f) \/ Read(f) \/ Clear(f) \/ Crash(f)
  \/ Deliver

Spec == Init /\ [][Next]_vars

Fairness ==
  /\ \A f \in Feeders : WF_vars(Take(f)) /\ WF_vars(Locate(f)) /\ WF_vars(Read(f)) /\ WF_vars(Clear(f))
  /\ WF_vars(Deliver)

LiveSpec == Spec /\ Fairness

-----------------------------------------------------------------------------
TypeOK ==
  /\ item \in [key : Keys \cup {None}, write : 0..WritesMax]
  /\ \A m \in marks : m.write \in 1..WritesMax /\ m.keys \subseteq Keys
  /\ index \in [Keys -> 0..WritesMax]
  /\ count \in Nat
  /\ \A f \in Feeders : feeder[f].phase \in {"idle", "taken", "located", "sent", "applied"}
  /\ crashes \in 0..CrashMax

Right == [k \in Keys |-> IF item.key = k THEN item.write ELSE 0]

(* Nothing is lost, and nothing stale stays: without marks the index is as the item is. *)
RestInv == marks = {} => index = Right

(* The index never goes back to an older write of the item. *)
ForwardProp == [][\A k \in Keys : index'[k] = 0 \/ index'[k] >= index[k]]_index

(* Once nobody writes, the index is right for good. *)
FedProp == <>[](index = Right)
=============================================================================
