---------------------------- MODULE MCGlobalTable ----------------------------
\* The root module for the finite models of GlobalTable, in which regions write
\* one item concurrently. Each cfg sets the regions, clock values and number of
\* writes.
EXTENDS GlobalTable
=============================================================================
