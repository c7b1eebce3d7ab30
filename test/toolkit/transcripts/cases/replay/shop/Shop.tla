---- MODULE Shop ----
EXTENDS Naturals
VARIABLES stock, sold, open, lit

Init == stock = 0 /\ sold = 0 /\ open = FALSE /\ lit = FALSE

Light == lit' = ~lit /\ UNCHANGED <<stock, sold, open>>
Toggle == open' = ~open /\ UNCHANGED <<stock, sold, lit>>
Restock == ~open /\ stock < 3 /\ stock' = stock + 1 /\ UNCHANGED <<sold, open, lit>>
Sell == open /\ stock > 0 /\ sold < 3 /\ stock' = stock - 1 /\ sold' = sold + 1 /\ UNCHANGED <<open, lit>>

Next == Light \/ Toggle \/ Restock \/ Sell
====
