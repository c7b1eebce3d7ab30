---------------------------- MODULE MCChildRestart ----------------------------
\* The root module for the finite model of ChildRestart, in which a node loses
\* the items of recent splits. The cfg sets the bounds.
EXTENDS ChildRestart
===============================================================================
