------------------------------ MODULE LeaseCore -----------------------------
(***************************************************************************)
(* The leader lease of Replication.tla without the log, and an inductive   *)
(* invariant showing that at most one leader serves, for any replicas,     *)
(* quorums, ballots, lease length and drift.  LeaseRefinement.tla maps     *)
(* Replication onto this module.                                           *)
(*                                                                         *)
(* A leader serves while it holds grants from a quorum.  That quorum       *)
(* shares a replica with the quorum that elects any later leader.  The     *)
(* replica's promise reports its grant, and the later leader waits until   *)
(* that has expired.  Grantors add Drift to the length of a grant, so it   *)
(* outlasts the leader's own timer even if the leader's clock is slow.     *)
(*                                                                         *)
(* Timers count down in ticks of the fastest clock.  The proof assumes:    *)
(*  - While a leader relies on a grant, its clock misses at most Drift     *)
(*    ticks.  Other clocks may be arbitrarily slow.                        *)
(*  - A leader whose clock stops for longer detects that and steps down    *)
(*    before it serves again.                                              *)
(*  - Checking the lease and serving are one atomic step.                  *)
(*  - Membership is fixed, and a synced promise is never lost.             *)
(*                                                                         *)
(* Left out: prepare and renew requests.  A replica may promise or grant   *)
(* without being asked, which allows more behaviours.                      *)
(***************************************************************************)
EXTENDS Naturals

CONSTANTS
  Replica,
  Quorums,  \* sets of replicas
  Ballot,   \* positive numbers; 0 means no ballot
  Owner,    \* the only replica that may lead under each ballot
  Lease,    \* length of a lease on the leader's clock
  Drift     \* ticks that this clock may miss during one lease

QuorumAssumption ==
  /\ Quorums \subseteq SUBSET Replica
  /\ \A P, Q \in Quorums : \E q \in P : q \in Q

BallotAssumption ==
  /\ Ballot \subseteq Nat \ {0}
  /\ Owner \in [Ballot -> Replica]

TimeAssumption == Lease \in Nat /\ Drift \in Nat

Assumptions == QuorumAssumption /\ BallotAssumption /\ TimeAssumption
ASSUME Assumptions

VARIABLES
  alive,
  promised,  \* promised[q]: the highest ballot that q has promised
  synced,    \* synced[q]: the value of promised[q] on disk
  granted,   \* granted[q][b]: how long q still honours its grant to ballot b
  promises,  \* promises to current candidates, received or not
  phase,
  ballot,    \* ballot[r]: the ballot of candidate or leader r
  waits,     \* waits[r][b]: how long leader r still waits for b's lease
  offered,   \* offered[r][q]: time left, on r's clock, of the longest grant
             \* that q has sent to leader r, received or not
  held,      \* held[r][q]: the same for the grants that r has received
  slack      \* slack[r][q]: ticks that r's clock may still miss during that
             \* grant; this constrains the environment, and no replica reads it

leaderVars == <<phase, ballot, waits, offered, held>>
vars == <<alive, promised, synced, granted, promises, leaderVars, slack>>

Timers == [Ballot -> 0 .. Lease + Drift]
Expired(S) == [x \in S |-> 0]

TypeOK ==
  /\ alive \in [Replica -> BOOLEAN]
  /\ promised \in [Replica -> Ballot \cup {0}]
  /\ synced \in [Replica -> Ballot \cup {0}]
  /\ granted \in [Replica -> Timers]
  /\ promises \subseteq [from : Replica, bal : Ballot, grants : Timers]
  /\ phase \in [Replica -> {"follower", "candidate", "leader"}]
  /\ ballot \in [Replica -> Ballot \cup {0}]
  /\ waits \in [Replica -> Timers]
  /\ offered \in [Replica -> [Replica -> 0 .. Lease]]
  /\ held \in [Replica -> [Replica -> 0 .. Lease]]
  /\ slack \in [Replica -> [Replica -> 0 .. Drift]]

\* There is no leader (b = 0), or every replica has just granted ballot b.
Init ==
  \E b \in Ballot \cup {0} :
    LET Leads(r) == b # 0 /\ Owner[b] = r IN
    /\ alive = [q \in Replica |-> TRUE]
    /\ promised = [q \in Replica |-> b]
    /\ synced = promised
    /\ granted = [q \in Replica |->
                    [c \in Ballot |-> IF c = b THEN Lease + Drift ELSE 0]]
    /\ promises = {}
    /\ phase = [r \in Replica |-> IF Leads(r) THEN "leader" ELSE "follower"]
    /\ ballot = [r \in Replica |-> IF Leads(r) THEN b ELSE 0]
    /\ waits = [r \in Replica |-> Expired(Ballot)]
    /\ offered = [r \in Replica |->
                    [q \in Replica |-> IF Leads(r) THEN Lease ELSE 0]]
    /\ held = offered
    /\ slack = [r \in Replica |-> [q \in Replica |-> Drift]]

-----------------------------------------------------------------------------
(* Elections *)

InPhase(b, name) == phase[Owner[b]] = name /\ ballot[Owner[b]] = b

\* Ballot b will never lead again, which is what a relinquish message says.
\* Actions read this condition directly instead of receiving the message. That
\* is sound because, by RetiredProp, the condition stays true.
Retired(b) == synced[Owner[b]] >= b /\ ballot[Owner[b]] # b

\* A replica that changes its phase discards the grants that it was given.
Become(r, newPhase, newBallot, newWaits) ==
  /\ phase' = [phase EXCEPT ![r] = newPhase]
  /\ ballot' = [ballot EXCEPT ![r] = newBallot]
  /\ waits' = [waits EXCEPT ![r] = newWaits]
  /\ offered' = [offered EXCEPT ![r] = Expired(Replica)]
  /\ held' = [held EXCEPT ![r] = Expired(Replica)]

Follow(r) == Become(r, "follower", 0, Expired(Ballot))

\* Promises are discarded when their election is over.
KeepPromises(S) == promises' = {p \in S : InPhase(p.bal, "candidate")'}

\* The write reaches the disk at once, or in a later Sync step.
WritePromise(q, b) ==
  /\ promised' = [promised EXCEPT ![q] = b]
  /\ \E onDisk \in {synced[q], b} : synced' = [synced EXCEPT ![q] = onDisk]

Sync(q, b) ==
  /\ synced[q] < b /\ b <= promised[q]
  /\ synced' = [synced EXCEPT ![q] = b]
  /\ UNCHANGED <<alive, promised, granted, promises, leaderVars, slack>>

StartElection(r, b) ==
  /\ alive[r]
  /\ Owner[b] = r
  /\ b > promised[r]
  /\ WritePromise(r, b)
  /\ Become(r, "candidate", b, Expired(Ballot))
  /\ KeepPromises(promises)
  /\ UNCHANGED <<alive, granted, slack>>

\* A promise reports the grants to earlier ballots.  Its timers do not run
\* while it is in transit.
PromiseOf(q, b) ==
  [from |-> q, bal |-> b,
   grants |-> [c \in Ballot |-> IF c < b THEN granted[q][c] ELSE 0]]

\* A candidate that promises gives up.  A leader serves until its lease ends.
Promise(q, b) ==
  /\ alive[q]
  /\ b >= promised[q]
  /\ WritePromise(q, b)
  /\ IF phase[q] = "candidate" THEN Follow(q) ELSE UNCHANGED leaderVars
  /\ \E lost \in BOOLEAN :
       KeepPromises(promises \cup IF lost THEN {} ELSE {PromiseOf(q, b)})
  /\ UNCHANGED <<alive, granted, slack>>

\* Candidate r wins with synced promises from quorum Q.  It will wait at least
\* as long as any grant that they report, except grants to retired ballots.
Elect(r, Q) ==
  /\ phase[r] = "candidate"
  /\ \A q \in Q : synced[q] >= ballot[r]
  /\ \E wait \in Timers :
       /\ Become(r, "leader", ballot[r], wait)
       /\ \A q \in Q : \E p \in promises \cup {PromiseOf(r, ballot[r])} :
            /\ p.from = q /\ p.bal = ballot[r]
            /\ \A c \in Ballot : Retired(c) \/ wait[c] >= p.grants[c]
  /\ KeepPromises(promises)
  /\ UNCHANGED <<alive, promised, synced, granted, slack>>

\* Replica r relinquishes its ballot, or joins a later one.
StepDown(r) ==
  /\ Follow(r)
  /\ KeepPromises(promises)
  /\ UNCHANGED <<alive, promised, synced, granted, slack>>

ReceiveRelinquish(r, b) ==
  /\ Retired(b)
  /\ \E left \in 0 .. waits[r][b] : waits' = [waits EXCEPT ![r][b] = left]
  /\ UNCHANGED <<alive, promised, synced, granted, promises, phase, ballot,
                 offered, held, slack>>

-----------------------------------------------------------------------------
(* Leases, time and crashes *)

\* Replica q grants a lease to the ballot that it has promised.  The leader
\* counts from when it sent its request, so at most Lease is left by now.
\* A leader receives its own grant at once.
Grant(q, b) ==
  LET r == Owner[b] IN
  /\ alive[q]
  /\ promised[q] = b
  /\ granted' = [granted EXCEPT ![q][b] = Lease + Drift]
  /\ IF InPhase(b, "leader")
     THEN \E left \in offered[r][q] .. Lease, ticks \in 0 .. Drift :
            /\ offered' = [offered EXCEPT ![r][q] = left]
            /\ held' = [held EXCEPT ![r][q] = IF q = r THEN left ELSE @]
            /\ slack' = [slack EXCEPT ![r][q] = ticks]
     ELSE UNCHANGED <<offered, held, slack>>
  /\ UNCHANGED <<alive, promised, synced, promises, phase, ballot, waits>>

\* Grants arrive in any order, any number of times, or never.
ReceiveGrant(r, q) ==
  /\ \E left \in 1 .. offered[r][q] : held' = [held EXCEPT ![r][q] = left]
  /\ UNCHANGED <<alive, promised, synced, granted, promises, phase, ballot,
                 waits, offered, slack>>

CountDown(timers) ==
  [x \in DOMAIN timers |-> IF timers[x] > 0 THEN timers[x] - 1 ELSE 0]

\* One tick passes, and the clocks of slow and suspended replicas miss it.
\* A slow leader uses up slack.  A suspended leader steps down.
Advance(slow, suspended) ==
  LET Quits(r) == r \in suspended /\ phase[r] = "leader"
      Aged(f, r) == IF r \in slow \cup suspended THEN f[r] ELSE CountDown(f[r])
      AgedOrReset(f, S) ==
        [r \in Replica |-> IF Quits(r) THEN Expired(S) ELSE Aged(f, r)]
  IN  /\ \A r \in slow, q \in Replica : offered[r][q] > 0 => slack[r][q] > 0
      /\ slack' = [r \in Replica |->
                     IF r \in slow THEN CountDown(slack[r]) ELSE slack[r]]
      /\ granted' = [q \in Replica |-> Aged(granted, q)]
      /\ phase' = [r \in Replica |-> IF Quits(r) THEN "follower" ELSE phase[r]]
      /\ ballot' = [r \in Replica |-> IF Quits(r) THEN 0 ELSE ballot[r]]
      /\ waits' = AgedOrReset(waits, Ballot)
      /\ offered' = AgedOrReset(offered, Replica)
      /\ held' = AgedOrReset(held, Replica)
      /\ UNCHANGED <<alive, promised, synced, promises>>

\* Only synced[q] survives.  Promises that were not synced were never sent.
Crash(q) ==
  /\ alive' = [alive EXCEPT ![q] = FALSE]
  /\ promised' = [promised EXCEPT ![q] = synced[q]]
  /\ granted' = [granted EXCEPT ![q] = Expired(Ballot)]
  /\ Follow(q)
  /\ KeepPromises({p \in promises : p.from = q => p.bal <= synced[q]})
  /\ UNCHANGED <<synced, slack>>

\* Having forgotten its grants, q acts as if it had just granted every ballot.
Restart(q) ==
  /\ ~alive[q]
  /\ alive' = [alive EXCEPT ![q] = TRUE]
  /\ granted' = [granted EXCEPT ![q] = [b \in Ballot |-> Lease + Drift]]
  /\ UNCHANGED <<promised, synced, promises, leaderVars, slack>>

Next ==
  \/ \E q \in Replica, b \in Ballot : Grant(q, b)
  \/ \E r, q \in Replica : ReceiveGrant(r, q)
  \/ \E r \in Replica, b \in Ballot : StartElection(r, b)
  \/ \E q \in Replica, b \in Ballot : Promise(q, b)
  \/ \E q \in Replica, b \in Ballot : Sync(q, b)
  \/ \E r \in Replica : StepDown(r)
  \/ \E r \in Replica, b \in Ballot : ReceiveRelinquish(r, b)
  \/ \E q \in Replica : Crash(q)
  \/ \E q \in Replica : Restart(q)
  \/ \E suspended, slow \in SUBSET Replica : Advance(slow, suspended)
  \/ \E r \in Replica, Q \in Quorums : Elect(r, Q)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(* Properties *)

Serving(r) ==
  /\ phase[r] = "leader"
  /\ \A b \in Ballot : waits[r][b] = 0
  /\ \E Q \in Quorums : \A q \in Q : held[r][q] > 0

OneServingLeaderInv == \A r, s \in Replica : Serving(r) /\ Serving(s) => r = s

RetiredProp == [][\A b \in Ballot : Retired(b) => Retired(b)']_vars

-----------------------------------------------------------------------------
(* The inductive invariant *)

SyncedInv == \A q \in Replica : synced[q] <= promised[q]

OwnerInv ==
  \A r \in Replica :
    phase[r] # "follower" => alive[r] /\ ballot[r] # 0 /\ Owner[ballot[r]] = r

OfferInv ==
  \A r, q \in Replica :
    /\ held[r][q] <= offered[r][q]
    /\ offered[r][q] > 0 => phase[r] = "leader"

\* The timer for r's ballot runs for as long as r may rely on q's grant, even if
\* r's clock misses as many ticks as it is allowed to. The next three lemmas
\* follow this timer from the grantor, through its promise, to the new leader.
Outlasts(timers, r, q) ==
  offered[r][q] > 0 => timers[ballot[r]] >= offered[r][q] + slack[r][q]

GrantInv == \A r, q \in Replica : alive[q] => Outlasts(granted[q], r, q)

\* The grants that a promise reports stay accurate, because its sender no longer
\* grants leases to earlier ballots.
PromiseInv ==
  \A p \in promises :
    /\ promised[p.from] >= p.bal
    /\ \A r \in Replica : ballot[r] < p.bal => Outlasts(p.grants, r, p.from)

\* Every quorum contains one of the replicas that elected leader s.
WaitInv ==
  \A s \in Replica :
    phase[s] = "leader" =>
      \A Q \in Quorums : \E q \in Q :
        /\ synced[q] >= ballot[s]
        /\ \A r \in Replica : ballot[r] < ballot[s] => Outlasts(waits[s], r, q)

Inv ==
  /\ TypeOK /\ SyncedInv /\ OwnerInv /\ OfferInv
  /\ GrantInv /\ PromiseInv /\ WaitInv
=============================================================================
