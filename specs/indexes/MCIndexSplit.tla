---------------------------- MODULE MCIndexSplit ----------------------------
\* The root module for the finite model of IndexSplit, in which groups split
\* while an index is being updated. The cfg sets the bounds.
EXTENDS IndexSplit
=============================================================================
