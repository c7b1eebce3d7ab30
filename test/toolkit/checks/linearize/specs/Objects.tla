---- MODULE Objects ----
\* Several unrelated objects in one module, so that the tests parse only one spec.
EXTENDS Integers, Sequences
CONSTANTS Nil, Keys, Clients
ASSUME Keys # {}
VARIABLES store, queue, cell, pending, owner, last
vars == <<store, queue, cell, pending, owner, last>>
Values == 0..9 \cup {Nil}

Init == /\ store = [k \in Keys |-> Nil] /\ queue = <<>> /\ owner = Nil /\ last = Nil
        /\ cell \in {0, 1} /\ pending = {}

Get(k, r) == r = store[k] /\ UNCHANGED vars
Put(k, v) == store' = [store EXCEPT ![k] = v] /\ UNCHANGED <<queue, cell, pending, owner, last>>
Delete(k) == Put(k, Nil)
Cas(k, old, new, ok) == ok = (store[k] = old) /\ IF ok THEN Put(k, new) ELSE UNCHANGED vars

Enqueue(v) == queue' = Append(queue, v) /\ UNCHANGED <<store, cell, pending, owner, last>>
\* Has no value on an empty queue.
Behead == last' = Head(queue) /\ queue' = Tail(queue) /\ UNCHANGED <<store, cell, pending, owner>>
Take == queue # <<>> /\ Behead
IsEmpty == queue = <<>> /\ UNCHANGED vars
Grow == last' = (IF last = Nil THEN 0 ELSE last + 1) /\ UNCHANGED <<store, queue, cell, pending, owner>>

\* A register with lossy and delayed writes.
Look(r) == r = cell /\ UNCHANGED vars
Try(v) == cell' \in {cell, v} /\ UNCHANGED <<store, queue, pending, owner, last>>
Post(v) == pending' = pending \cup {v} /\ UNCHANGED <<store, queue, cell, owner, last>>
Flush(v) == cell' = v /\ pending' = pending \ {v} /\ UNCHANGED <<store, queue, owner, last>>
List(r) == UNCHANGED vars

Lock(self) == owner = Nil /\ owner' = self /\ UNCHANGED <<store, queue, cell, pending, last>>
Unlock(self) == owner = self /\ owner' = Nil /\ UNCHANGED <<store, queue, cell, pending, last>>

Next == \/ \E k \in Keys, v \in Values : Get(k, v) \/ Put(k, v) \/ Delete(k)
        \/ \E k \in Keys, old, new \in Values, ok \in BOOLEAN : Cas(k, old, new, ok)
        \/ \E v \in Int : Enqueue(v) \/ Look(v) \/ Try(v) \/ Post(v)
        \/ Take \/ Behead \/ IsEmpty \/ Grow \/ List(pending)
        \/ \E v \in pending : Flush(v)
        \/ \E c \in Clients : Lock(c) \/ Unlock(c)
Restricted == Init /\ [][Next]_vars /\ [](owner = Nil)
====
