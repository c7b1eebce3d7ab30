---- MODULE Relay ----
EXTENDS Naturals
CONSTANT MayDrop
VARIABLES wire, total
Init == wire = {1, 2} /\ total = 0
OnOdd(m) == m = 1 /\ total' = total + 1
OnEven(m) == m = 2 /\ total' = total + 2
Receive(m) == /\ m \in wire
              /\ wire' = wire \ {m}
              /\ \/ OnOdd(m)
                 \/ OnEven(m)
                 \/ MayDrop /\ UNCHANGED total
Next == \E m \in 1..2 : Receive(m)
Small == total <= 3
====
