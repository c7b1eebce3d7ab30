---- MODULE Tickets ----
EXTENDS Naturals
VARIABLE sold
Init == sold = 0
BuyTicket == sold < 2 /\ sold' = sold + 1
Next == BuyTicket
TypeOK == sold \in 0..2
====
