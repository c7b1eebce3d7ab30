------------------------- MODULE MCFailureDetector -------------------------
\* Definitions for the finite models of FailureDetector: sets of bad links,
\* which cfg syntax cannot express, and a constraint on which follower asks. The
\* leader is "l", and the followers are "b" and "c".
EXTENDS FailureDetector
ToB == {<<"l", "b">>}
ToBoth == {<<"l", "b">>, <<"l", "c">>}
FromBToC == {<<"b", "c">>}

\* A constraint for the model with two bad links. Only b asks, and c answers
\* both while it hears the leader and while it does not.
OneAsks == question["c"] = 0 /\ phase["b"] # "electing"
=============================================================================
