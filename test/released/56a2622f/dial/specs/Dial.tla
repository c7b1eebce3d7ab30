-------------------------------- MODULE Dial --------------------------------
\* The second guard of Up forbids no step. Since 0.4.0, hashes omit this comment.
EXTENDS Naturals
VARIABLE level

Init == level = 0

Up ==
  /\ level < 2
  /\ level # 7
  /\ level' = level + 1

Down ==
  /\ level > 0
  /\ level' = level - 1

Next == Up \/ Down

InRange == level \in 0..2
=============================================================================
