-------------------------- MODULE MCChildPlacement --------------------------
\* The root module for the finite model of ChildPlacement, in which a table is
\* deleted while its group splits. The cfg sets the bounds.
EXTENDS ChildPlacement
=============================================================================
