----------------------------- MODULE MCLogRepair -----------------------------
\* The root module for the finite models of LogRepair, in which members restore
\* damaged log records from one another. Each cfg sets the bounds.
EXTENDS LogRepair
=============================================================================
