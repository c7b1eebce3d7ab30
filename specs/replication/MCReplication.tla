----------------------------- MODULE MCReplication -----------------------------
(***************************************************************************)
(* Constants of the models of Replication, by name; each model's cfg picks *)
(* its own.  Replayed models are bounded by constant sets alone, so that   *)
(* every state is in the graph with all its steps.                         *)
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

OwnersInTurn == [b \in Ballot |-> CASE b = 1 -> "r1" [] b = 2 -> "r2"
                                    [] OTHER -> "r3"]
OwnersInTwo == [b \in Ballot |-> IF b = 2 THEN "r2" ELSE "r1"]
OwnersThenSecond == [b \in Ballot |-> IF b = 1 THEN "r1" ELSE "r2"]
\* r1 may lead again, and a log replica owns the last ballot: in vain.
OwnersAgain == [b \in Ballot |-> CASE b = 2 -> "r2" [] b = 4 -> "r3"
                                   [] OTHER -> "r1"]

NoCalls == {}
Nobody == {}
NoCut == {}
\* r1 and r2 hear each other through nobody: r3 alone is common to their quorums.
Bridge == {<<"r1", "r2">>, <<"r2", "r1">>}
\* Of the two, r2 hears r1 but r1 does not hear r2.
Behind == {<<"r2", "r1">>}
\* r1 has lost its peers, but not its clients.
FirstCutOff == Bridge \cup {<<"r1", "r3">>, <<"r3", "r1">>}
\* Of five, r1 and r2 reach each other through nobody, nor r1 r5, nor r2 r4.
FiveCut == Bridge \cup {<<"r1", "r5">>, <<"r5", "r1">>, <<"r2", "r4">>, <<"r4", "r2">>}
First == {"r1"}
Third == {"r3"}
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
PutsAndReads == [c \in Call |->
  [kind |-> CASE c \in ManyPuts -> "put"
              [] c \in {"cas1", "cas2", "casJ"} -> "cas"
              [] c \in {"delete1", "deleteJ"} -> "delete"
              [] c \in {"read1", "read2", "readJ"} -> "read"
              [] OTHER -> "eventual",
   key |-> IF c \in {"putJ", "casJ", "deleteJ", "readJ"} THEN "j" ELSE "k",
   expected |-> IF c = "cas2" THEN "put1" ELSE None]]

\* No clock is slow; no time passes; r1's clock may be.
NobodySlow == {None}
NoTime == {}
FirstSlow == {None, "r1"}

\* A subset of the steps, which keeps a model with retries, a lease and three
\* ballots small.  Only the first leader has a lease, nothing is resent, and
\* followers learn no commit.  Clients retry only after a step-down.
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
