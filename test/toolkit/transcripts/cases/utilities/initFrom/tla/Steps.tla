---- MODULE Steps ----
EXTENDS Naturals
Sizes == 1..2
====
