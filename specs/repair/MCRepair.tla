------------------------------ MODULE MCRepair ------------------------------
\* The root module for the finite models of Repair, in which damaged copies are
\* discarded and rebuilt. Each cfg sets the bounds.
EXTENDS Repair
=============================================================================
