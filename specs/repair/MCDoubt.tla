------------------------------- MODULE MCDoubt -------------------------------
\* The root module for the finite models of Doubt, in which members that may
\* have lost the tail of their logs take part in elections. Each cfg selects the
\* faults.
EXTENDS Doubt
=============================================================================
