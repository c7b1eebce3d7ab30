----------------------------- MODULE MCChildStart -----------------------------
\* The root module for the finite model of ChildStart, in which a node loses its
\* items around a split. The cfg sets the bounds.
EXTENDS ChildStart
===============================================================================
