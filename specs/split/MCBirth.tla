------------------------------- MODULE MCBirth -------------------------------
\* The root module for the finite model of Birth, in which the initial leader of
\* a new child group may crash. The cfg sets the bounds.
EXTENDS Birth
=============================================================================
