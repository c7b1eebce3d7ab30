---- MODULE Tickets ----
EXTENDS Integers
CONSTANT Seats
ASSUME Seats \in Nat
VARIABLE sold
Init == sold = 0
Sell == sold < Seats /\ sold' = sold + 1
Spec == Init /\ [][Sell]_sold /\ WF_sold(Sell)
Small == Init /\ Seats < 4
TypeOK == sold \in 0..Seats
Rises == [][sold' > sold]_sold
Falls == [][sold' < sold]_sold
SellsOut == <>(sold = Seats)
Stays == [](sold = 1 => [](sold = 1))
====
