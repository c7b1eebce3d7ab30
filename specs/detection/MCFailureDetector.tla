------------------------- MODULE MCFailureDetector -------------------------
\* Definitions for the finite models of FailureDetector: sets of bad links,
\* which cfg syntax cannot express, and a constraint on which follower asks. The
\* leader is "l", and the followers are "b" and "c".
EXTENDS FailureDetector
\* For BadLinks: the link from the leader to b may fail, while c still hears it.
ToB == {<<"l", "b">>}
\* For BadLinks: the links from the leader to both followers may fail.
ToBoth == {<<"l", "b">>, <<"l", "c">>}
\* For BadLinks: the link from b to c may fail, so c may miss b's messages.
FromBToC == {<<"b", "c">>}

\* A constraint for the model with two bad links. Only b asks, and c answers
\* both while it hears the leader and while it does not.
OneAsks == question["c"] = 0 /\ phase["b"] # "electing"
=============================================================================
