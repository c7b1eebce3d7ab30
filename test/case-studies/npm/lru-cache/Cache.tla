---- MODULE Cache ----
(* lru-cache with max, ttl, ttlAutopurge and updateAgeOnGet: a read or write makes an entry the most
   recent and restarts its TTL, a full cache evicts the least recent, and expired entries are removed. *)
EXTENDS Naturals, Sequences
CONSTANTS Keys, Max, Ttl
VARIABLES order, left, size
vars == <<order, left, size>>
Init == order = <<>> /\ left = [k \in Keys |-> 0] /\ size = 0
Holds(s, k) == \E i \in 1..Len(s) : s[i] = k
Without(k) == SelectSeq(order, LAMBDA x : x # k)
Keep(s, l) == order' = s /\ size' = Len(s) /\ left' = [k \in Keys |-> IF Holds(s, k) THEN l[k] ELSE 0]
Touch(k) == LET s == <<k>> \o Without(k) IN
  Keep(IF Len(s) > Max THEN SubSeq(s, 1, Max) ELSE s, [left EXCEPT ![k] = Ttl])
Set(k) == Touch(k) /\ TRUE
Get(k) == Holds(order, k) /\ Touch(k)
Delete(k) == Holds(order, k) /\ Keep(Without(k), left)
Tick == Keep(SelectSeq(order, LAMBDA k : left[k] > 1), [k \in Keys |-> left[k] - 1])
Next == Tick \/ \E k \in Keys : Set(k) \/ Get(k) \/ Delete(k)
Spec == Init /\ [][Next]_vars
====
