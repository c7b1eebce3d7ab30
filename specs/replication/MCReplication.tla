----------------------------- MODULE MCReplication -----------------------------
(***************************************************************************)
(* Named constant values for the finite models of Replication. Each cfg    *)
(* selects the ones it needs. Models that are replayed against the code    *)
(* are bounded only by their constants, not by a state constraint, so that *)
(* the state graph contains every transition of every state.               *)
(***************************************************************************)
EXTENDS Replication

ThreeReplicas == {"r1", "r2", "r3"}
TwoReplicas == {"r1", "r2"}
OuterReplicas == {"r1", "r3"}
FiveReplicas == {"r1", "r2", "r3", "r4", "r5"}
OneBallot == {1}
TwoBallots == 1 .. 2
ThreeBallots == 1 .. 3
FourBallots == 1 .. 4

\* Values for Owner. Ballots 1, 2 and 3 belong to r1, r2, r3 (InTurn), to r1,
\* r2, r1 (InTwo), or to r1, r2, r2 (ThenSecond).
OwnersInTurn == [b \in Ballot |-> CASE b = 1 -> "r1" [] b = 2 -> "r2"
                                    [] OTHER -> "r3"]
OwnersInTwo == [b \in Ballot |-> IF b = 2 THEN "r2" ELSE "r1"]
OwnersThenSecond == [b \in Ballot |-> IF b = 1 THEN "r1" ELSE "r2"]
\* r1 may lead a second time. Ballot 4 belongs to r3, which is a log replica in
\* these models and so must never use it.
OwnersAgain == [b \in Ballot |-> CASE b = 2 -> "r2" [] b = 4 -> "r3"
                                   [] OTHER -> "r1"]

NoCalls == {}
Nobody == {}
NoCut == {}
\* Values for Cut. Here r1 and r2 cannot communicate, so their quorums overlap
\* only in r3.
Bridge == {<<"r1", "r2">>, <<"r2", "r1">>}
\* r2 receives from r1, but r1 does not receive from r2.
Behind == {<<"r2", "r1">>}
\* r1 is isolated from the other replicas, but clients still reach it.
FirstCutOff == Bridge \cup {<<"r1", "r3">>, <<"r3", "r1">>}
\* For five replicas: the links r1-r2, r1-r5 and r2-r4 are down in both
\* directions.
FiveCut == Bridge \cup {<<"r1", "r5">>, <<"r5", "r1">>, <<"r2", "r4">>, <<"r4", "r2">>}
First == {"r1"}
Third == {"r3"}
\* Values for Call and Again.
OnePut == {"put1"}
TwoPuts == {"put1", "put2"}
PutAndRead == {"put1", "read1"}
PutAndEventual == {"put1", "eventual1"}
PutAndCas == {"put1", "cas1"}
PutAndCasOnIt == {"put1", "cas2"}
OneCas == {"cas2"}
ReadAndEventual == {"read1", "eventual1"}
OneRead == {"read1"}
OneEventual == {"eventual1"}
AllCalls == {"put1", "put2", "cas1", "cas2", "read1", "read2", "eventual1"}
PutDeleteAndCas == {"put1", "delete1", "cas2"}
\* Calls whose names end in J use a second key.
CallsOnTwoKeys == {"put1", "casJ", "readJ"}
ManyPuts == {"put1", "put2", "put3", "put4", "put5", "put6", "put7", "put8", "putJ"}
ManyCalls == AllCalls \cup ManyPuts \cup {"delete1", "deleteJ", "casJ", "readJ"}
\* The value for Op. A call's name gives its kind. The conditional write cas2
\* expects the value of put1, and the others expect the key to be absent.
PutsAndReads == [c \in Call |->
  [kind |-> CASE c \in ManyPuts -> "put"
              [] c \in {"cas1", "cas2", "casJ"} -> "cas"
              [] c \in {"delete1", "deleteJ"} -> "delete"
              [] c \in {"read1", "read2", "readJ"} -> "read"
              [] OTHER -> "eventual",
   key |-> IF c \in {"putJ", "casJ", "deleteJ", "readJ"} THEN "j" ELSE "k",
   expected |-> IF c = "cas2" THEN "put1" ELSE None]]

\* Values for Slow: time passes and no clock is slow; no time passes; or r1's
\* clock may be slow.
NobodySlow == {None}
NoTime == {}
FirstSlow == {None, "r1"}

\* A subset of the actions, which keeps a model with retries, a lease and three
\* ballots small. Only the first leader has a lease, nothing is retransmitted,
\* and followers never learn the commit index. Clients retry only after a leader
\* steps down.
StepDownNext ==
  \/ \E r \in Replica, b \in Ballot : StartElection(r, b)
  \/ \E r \in Replica : Promise(r)
  \/ \E r \in Replica : ReceivePromise(r)
  \/ \E r \in Replica : Join(r)
  \/ \E r \in Replica : Accept(r)
  \/ \E r \in Replica : ReceiveAccepted(r)
  \/ \E r \in Replica : Commit(r)
  \/ \E slow \in Slow : Advance(slow)
  \/ \E c \in Call : Invoke(c)
  \/ \E c \in Call : AskAgain(c)
  \/ \E r \in Replica, c \in Call : Put(r, c)
  \/ \E r \in Replica, c \in Call : Recognize(r, c)
  \/ \E r \in Replica, c \in Call : Reply(r, c)

StepDownSpec == Init /\ [][StepDownNext]_vars
================================================================================
