-------------------------- MODULE MCIndexBackfill --------------------------
\* The root module for the finite models of IndexBackfill, in which an index is
\* created and dropped during writes. Each cfg sets the bounds.
EXTENDS IndexBackfill
=============================================================================
