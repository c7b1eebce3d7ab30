---------------------------- MODULE MCChildRebuild ----------------------------
\* The root module for the finite model of ChildRebuild, in which groups lose
\* all their items soon after a split. The cfg sets the bounds.
EXTENDS ChildRebuild
===============================================================================
