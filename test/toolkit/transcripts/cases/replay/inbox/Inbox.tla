---- MODULE Inbox ----
EXTENDS Integers
VARIABLES msgs, latest, coin
Init == msgs = {1, 2} /\ latest = 1 /\ coin \in BOOLEAN
Receive == \E m \in msgs : m > latest /\ latest' = m /\ UNCHANGED <<msgs, coin>>
Next == Receive
====
