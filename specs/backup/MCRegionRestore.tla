-------------------------- MODULE MCRegionRestore --------------------------
\* The root module for the finite models of RegionRestore, in which a region is
\* restored in the middle of a transaction or an index update. Each cfg sets the
\* workload and the bounds.
EXTENDS RegionRestore
=============================================================================
