---------------------------- MODULE SerialStore ----------------------------
(***************************************************************************)
(* The guarantee that transactions give clients: the store behaves as a    *)
(* single copy, in which each transaction takes effect atomically and at   *)
(* most once. An item's value is the id of the transaction that wrote it.  *)
(***************************************************************************)
EXTENDS Naturals

CONSTANTS
  Keys,
  Ops  \* per transaction and key: "put", "insert", "delete", "check" or "none"

Txs == DOMAIN Ops
Absent == 0
PlainValue == 9  \* the value of a non-transactional put; no transaction's id

VARIABLES
  store,   \* the value of each key
  applied  \* the transactions that have taken effect

\* The condition of t on key k holds: an insert requires the item to be absent,
\* and a check requires it to exist.
Holds(t, k, value) ==
  /\ Ops[t][k] = "insert" => value = Absent
  /\ Ops[t][k] = "check" => value # Absent

\* The value of key k after t, given its value before.
Result(t, k, value) ==
  CASE Ops[t][k] \in {"put", "insert"} -> t
    [] Ops[t][k] = "delete" -> Absent
    [] OTHER -> value

Init == store = [k \in Keys |-> Absent] /\ applied = {}

\* Transaction t takes effect atomically, if all its conditions hold.
Transact(t) ==
  /\ t \notin applied
  /\ \A k \in Keys : Holds(t, k, store[k])
  /\ store' = [k \in Keys |-> Result(t, k, store[k])]
  /\ applied' = applied \cup {t}

\* A non-transactional put or delete.
Write(k, v) == store' = [store EXCEPT ![k] = v] /\ UNCHANGED applied

Next ==
  \/ \E t \in Txs : Transact(t)
  \/ \E k \in Keys, v \in {Absent, PlainValue} : Write(k, v)

Spec == Init /\ [][Next]_<<store, applied>>
=============================================================================
