---------------------------- MODULE MCStrongTable ----------------------------
\* The root module for the finite models of StrongTable, in which proposers
\* compete to write one item. Each cfg sets the regions and ballots.
EXTENDS StrongTable
=============================================================================
