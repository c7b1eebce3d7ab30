------------------------------ MODULE MCScrub ------------------------------
\* The root module for the finite models of Scrub, in which copies are corrupted
\* by a bit flip or by a bug that all replicas share. Each cfg selects the
\* faults.
EXTENDS Scrub
=============================================================================
