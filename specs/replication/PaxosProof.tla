------------------------------- MODULE PaxosProof ------------------------------
(***************************************************************************)
(* An inductive invariant that implies the properties of PaxosCore.        *)
(* Inheritance is the Paxos argument; most other lemmas tie messages to    *)
(* the state of their senders.                                             *)
(*                                                                         *)
(* Inheritance yields a replica for each pair of ballots.  A hypothesis    *)
(* that yields a ballot for each replica would make the solver loop.  Such *)
(* facts are therefore separate lemmas (JoinedLogs, JoinedPromises,        *)
(* LogMatching), which the `uses` hints in models.json keep apart from     *)
(* Inheritance.                                                            *)
(***************************************************************************)
EXTENDS PaxosCore

\* Only an elected ballot has a log.
Leaders ==
  /\ barrier[FirstBallot] = 0
  /\ \A b \in Ballot :
       /\ Len(proposed[b]) \in barrier[b] .. MaxLength
       /\ ~Elected(b) => Len(proposed[b]) = 0

\* A ballot is won at most once.
Owners ==
  \A b \in Ballot : Elected(b) \/ b \in campaigns => b <= promised[Owner[b]]
OneElection == \A b \in campaigns : ~Elected(b)

\* How many entries r has acknowledged in ballot b, given that its latest log
\* consists of n entries of ballot a.
Latest(r, a, n, b) == b >= a => accepted[r][b] = IF b = a THEN n ELSE 0

\* A replica's log matches its latest acknowledgement.
Logs ==
  \A r \in Replica :
    /\ logBallot[r] <= promised[r]
    /\ \A b \in Ballot : Latest(r, logBallot[r], Len(log[r]), b)

\* A promise reports the latest acknowledgement below its ballot.
Promises ==
  \A p \in promises :
    /\ p.logBallot < p.bal /\ p.bal <= promised[p.from]
    /\ \A b \in Ballot : b < p.bal => Latest(p.from, p.logBallot, p.length, b)

\* Every stored or reported log is a prefix of its leader's log and includes
\* that leader's barrier.
JoinedLogs == \A r \in Replica : Joined(logBallot[r], Len(log[r]))
JoinedPromises == \A p \in promises : Joined(p.logBallot, p.length)
LogMatching == \A r \in Replica : IsPrefix(log[r], proposed[logBallot[r]])

\* Replica q has left ballot a without acknowledging slot i.
Refuses(q, a, i) == promised[q] > a /\ accepted[q][a] < i

\* A leader inherits every slot that an earlier ballot could still commit.  If no
\* member of Q refuses the slot, one of the leader's voters has acknowledged it.
\* The best log is then a long enough log of that ballot, or the log of a ballot
\* in between, which inherited the slot itself.
Inheritance ==
  \A a, b \in Ballot, i \in Slot, Q \in Quorums :
    a < b /\ Elected(b) => Inherits(b, a, i) \/ \E q \in Q : Refuses(q, a, i)

\* Every quorum contains a replica that has acknowledged each committed prefix.
Commits ==
  \A b \in Ballot, Q \in Quorums : \E q \in Q : accepted[q][b] >= committed[b]

\* The chosen log extends every committed prefix, and is itself a prefix that
\* some quorum acknowledged and its leader committed.
ChosenLog == \A b \in Ballot : SameUpTo(committed[b], proposed[b], chosen)
ChosenQuorum ==
  \E b \in Ballot, Q \in Quorums :
    committed[b] = Len(chosen) /\ \A q \in Q : accepted[q][b] >= Len(chosen)

Inv ==
  /\ TypeOK
  /\ Leaders
  /\ Owners
  /\ OneElection
  /\ Logs
  /\ Promises
  /\ JoinedLogs
  /\ JoinedPromises
  /\ LogMatching
  /\ Inheritance
  /\ Commits
  /\ LeaderCompleteInv
  /\ ChosenLog
  /\ ChosenQuorum
  /\ AgreementInv
================================================================================
