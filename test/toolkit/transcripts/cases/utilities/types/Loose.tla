---- MODULE Loose ----
EXTENDS Naturals
VARIABLE n
TypeOK == n \in 0..3
Always == n = 0 /\ [](n = 0)
====
