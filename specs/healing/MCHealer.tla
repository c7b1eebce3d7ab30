------------------------------ MODULE MCHealer ------------------------------
\* The root module for the finite models of Healer. Each cfg picks a region.
EXTENDS Healer

OneLogHost == <<"n1", "n2", "n3", "l1">>
TwoLogHosts == <<"n1", "n2", "n3", "l1", "l2">>
SpareNode == <<"n1", "n2", "n3", "n4", "l1">>
FiveMembers == <<"n1", "n2", "n3", "n4", "n5", "l1">>

AllFaults ==
  {"CutLink", "CutPeers", "CutControl", "Crash", "Hang", "Wipe", "Jam", "Promote", "Mend"}
=============================================================================
