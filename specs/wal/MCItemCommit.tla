---------------------------- MODULE MCItemCommit ----------------------------
\* The root module for the finite model of ItemCommit, in which groups apply
\* slots while the item store commits, fails and restarts. The cfg sets the
\* bounds.
EXTENDS ItemCommit
=============================================================================
