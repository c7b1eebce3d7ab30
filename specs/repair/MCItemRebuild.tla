---------------------------- MODULE MCItemRebuild -----------------------------
\* The root module for the finite model of ItemRebuild, in which a replica that
\* has lost its items continues with its log. The cfg sets the bounds.
EXTENDS ItemRebuild
===============================================================================
