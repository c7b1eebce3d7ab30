---- MODULE Order ----
EXTENDS Naturals
VARIABLES paid, refunded

Init == paid = 0 /\ refunded = 0
Pay == paid < 2 /\ paid' = paid + 1 /\ UNCHANGED refunded
Refund ==
  /\ refunded < paid
  /\ refunded' = refunded + 1
  /\ UNCHANGED paid
Next == Pay \/ Refund

Covered == refunded <= paid
====
