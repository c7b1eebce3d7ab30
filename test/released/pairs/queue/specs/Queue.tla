---- MODULE Queue ----
EXTENDS Naturals, Sequences
CONSTANTS Items, Capacity
VARIABLE items

Init == items = <<>>
Offer(i) == Len(items) < Capacity /\ items' = Append(items, i)
Poll == items # <<>> /\ items' = Tail(items)
Next == Poll \/ \E i \in Items : Offer(i)

Bounded == Len(items) <= Capacity
====
