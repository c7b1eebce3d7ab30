----------------------------- MODULE MCEmptyCopy ------------------------------
\* The root module for the finite model of EmptyCopy, in which a healer builds a
\* copy on the disk of a member that has yet to start. The cfg sets the bounds.
EXTENDS EmptyCopy
===============================================================================
