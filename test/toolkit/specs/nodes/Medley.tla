---- MODULE Medley ----
\* Many ways to read and write shared state, for comparing the reduction with the exhaustive search.
EXTENDS Naturals, Sequences, FiniteSets, TLC
Nodes == 1..3
VARIABLES set, queue, cell, table, bag, history
vars == <<set, queue, cell, table, bag, history>>
Init == /\ set = {} /\ queue = [n \in Nodes |-> <<>>] /\ cell \in {0, 1} /\ bag = <<>>
        /\ table = [n \in Nodes |-> [a |-> 0, b |-> 0]] /\ history = 0
Set(s) == set' = s /\ UNCHANGED <<queue, cell, table, bag, history>>
Queue(q) == queue' = q /\ UNCHANGED <<set, cell, table, bag, history>>
Cell(c) == cell' = c /\ history' = history + c /\ UNCHANGED <<set, queue, table, bag>>
Table(t) == table' = t /\ UNCHANGED <<set, queue, cell, bag, history>>
Bag(b) == bag' = b /\ UNCHANGED <<set, queue, cell, table, history>>
Message(to, v) == [to |-> to, v |-> v]
Right(n) == (n % 3) + 1

SetAdd(n, v) == Set(set \cup {Message(Right(n), v)})
SetAddOwn(n, v) == v = 0 /\ Set({Message(k, table[n].a) : k \in Nodes \ {n}} \cup set)
SetTake(n, v) == \E m \in set : m.to = n /\ m.v = v /\ Set(set \ {m})
SetForward(n, v) == \E m \in set : m.to = n /\ Set((set \ {m}) \cup {[m EXCEPT !.to = v + 1]})
SetLacks(n, v) == (\A m \in set : m.to = n => m.v # v) /\ UNCHANGED vars
SetHas(n, v) == {Message(n, v)} \subseteq set /\ UNCHANGED vars
SetCount(n, v) == Cardinality({m \in set : m.to = n}) = v /\ UNCHANGED vars
SetClear(n, v) == Set({m \in set : m.v # v})
SetMaybe(n, v) == Set(set \cup (IF cell = v THEN {Message(n, v)} ELSE {}))
SetCopy(n, v) == \E m \in set : m.v = v /\ Table([table EXCEPT ![n].a = m.to % 2])
SetChoose(n, v) == /\ \E m \in set : m.to = n
                   /\ (CHOOSE m \in set : m.to = n).v = v /\ UNCHANGED vars

QueuePush(n, v) == Queue([queue EXCEPT ![Right(n)] = Append(@, v)])
QueuePushAll(n, v) == Queue([k \in Nodes |-> IF k = n THEN queue[k] ELSE Append(queue[k], v)])
QueuePop(n, v) == queue[n] # <<>> /\ Head(queue[n]) = v /\ Queue([queue EXCEPT ![n] = Tail(@)])
QueuePoll(n, v) == IF queue[n] = <<>> THEN v = 0 /\ UNCHANGED vars
                   ELSE v = 1 /\ Queue([queue EXCEPT ![n] = Tail(@)])
QueueRelay(n, v) == /\ Len(queue[n]) >= 1
                    /\ Queue([queue EXCEPT ![n] = Tail(@), ![v + 1] = Append(@, Head(queue[n]))])
QueueLength(n, v) == Len(queue[n]) = v /\ UNCHANGED vars
QueueAny(n, v) == (v = 1) = (\E m \in {n} \cup {x.to : x \in set} : Len(queue[m]) > 0) /\ UNCHANGED vars

CellPut(n, v) == Cell(v)
CellGet(n, v) == cell = v /\ UNCHANGED vars
CellLock(n, v) == CASE v = 0 -> cell = 0 /\ Cell(n) [] OTHER -> cell = n /\ Cell(0)
CellFromTable(n, v) == Cell(table[v + 1].a)
CellHistory(n, v) == history % 2 = v /\ UNCHANGED vars
CellAny(n, v) == cell' \in {v, n} /\ cell' # cell /\ UNCHANGED <<set, queue, table, bag, history>>

RECURSIVE Sum(_)
Sum(k) == IF k = 0 THEN 0 ELSE table[k].a + Sum(k - 1)
TableFlip(n, v) == table[n].a # v /\ Table([table EXCEPT ![n].a = v, ![n].b = table[n].a])
TablePeek(n, v) == table[Right(n)].a = v /\ UNCHANGED vars
TablePoke(n, v) == Table([table EXCEPT ![(cell % 3) + 1].b = v])
TableOwn(n, v) == (table[n].b = v \/ cell = 2) /\ UNCHANGED vars
TableSwap(n, v) == Table([table EXCEPT ![n] = LET old == @ IN [@ EXCEPT !.a = old.b, !.b = v]])
TableReset(n, v) == Table([table EXCEPT ![n].a = v, ![v + 1] = table[v + 1]])
TableSum(n, v) == Sum(n) % 2 = v /\ UNCHANGED vars

BagPut(n, v) == LET k == v + table[n].a + 5
                IN Bag(IF k \in DOMAIN bag THEN [bag EXCEPT ![k] = @ + 1] ELSE bag @@ (k :> 1))
BagTake(n, v) == \E k \in DOMAIN bag : k = v + 5 /\ bag[k] > 0 /\ Bag([bag EXCEPT ![k] = @ - 1])
BagLacks(n, v) == v + 5 \notin DOMAIN bag /\ UNCHANGED vars

Next == \E n \in Nodes, v \in 0..1 :
  \/ SetAdd(n, v) \/ SetAddOwn(n, v) \/ SetTake(n, v) \/ SetForward(n, v) \/ SetLacks(n, v)
  \/ SetHas(n, v) \/ SetCount(n, v) \/ SetClear(n, v) \/ SetMaybe(n, v) \/ SetCopy(n, v)
  \/ SetChoose(n, v) \/ QueuePush(n, v) \/ QueuePushAll(n, v) \/ QueuePop(n, v) \/ QueuePoll(n, v)
  \/ QueueRelay(n, v) \/ QueueLength(n, v) \/ QueueAny(n, v) \/ CellPut(n, v) \/ CellGet(n, v)
  \/ CellLock(n, v) \/ CellFromTable(n, v) \/ CellHistory(n, v) \/ CellAny(n, v) \/ TableFlip(n, v)
  \/ TablePeek(n, v) \/ TablePoke(n, v) \/ TableOwn(n, v) \/ TableSwap(n, v) \/ TableReset(n, v)
  \/ TableSum(n, v) \/ BagPut(n, v) \/ BagTake(n, v) \/ BagLacks(n, v)
Inv == TRUE
====
