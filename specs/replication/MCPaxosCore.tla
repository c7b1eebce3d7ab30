------------------------------ MODULE MCPaxosCore ------------------------------
\* A finite instance of PaxosCore, with two storage replicas and a log replica.
EXTENDS PaxosProof

OwnersInTurn == [b \in Ballot |-> IF b = 1 THEN "s2" ELSE "s1"]
================================================================================
