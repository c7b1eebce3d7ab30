-------------------------------- MODULE MCWal --------------------------------
\* The root module for the finite models of Wal, in which a log suffers crashes
\* and bit flips. Each cfg sets the bounds.
EXTENDS Wal
=============================================================================
