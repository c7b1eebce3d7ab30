---------------------------- MODULE MCIndexFeed ----------------------------
\* The root module for the finite models of IndexFeed, in which background
\* workers update an index and may crash. Each cfg sets the bounds.
EXTENDS IndexFeed
=============================================================================
