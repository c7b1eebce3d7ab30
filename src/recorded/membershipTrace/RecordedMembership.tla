--------------------------- MODULE RecordedMembership ---------------------------
(***************************************************************************)
(* Extends Membership so that recorded runs can be checked against it.     *)
(* Each recording supplies the constants. This module adds six things that *)
(* Membership omits but real runs contain:                                 *)
(* - There is no initial leader.                                           *)
(* - Messages stay in the network. Membership drops a message once no      *)
(*   response to it can matter, but a real network still delivers it.      *)
(* - A write becomes durable after the step that makes it, and messages    *)
(*   that report it wait until then. A crash loses unsynced writes, even   *)
(*   the entry into a new epoch. Pending writes are stored in msgs as an   *)
(*   extra message type, so the actions of Membership apply unchanged.     *)
(* - A leader may relinquish its ballot.                                   *)
(* - A replica's durable commit index may lag behind its commit index, and *)
(*   truncated slots may reappear after a crash.                           *)
(* - A leader may resend its commit index, even one that it learned before *)
(*   it led. Its other retransmissions are still in msgs anyway.           *)
(*                                                                         *)
(* Names from Membership:                                                  *)
(* - An epoch is a period of fixed membership. First is the members of     *)
(*   epoch 1, opened[r] is the slot of the change that began r's epoch,    *)
(*   and Base(e) is the lowest ballot of epoch e.                          *)
(* - commit[r] is r's commit index, kept[r] is its durable commit index,   *)
(*   and first[r] is the number of leading slots that it has truncated.    *)
(* - grants[r] is the leases that r has granted, held[r] the time left of  *)
(*   those that it holds as leader, and waits[r] the older leases whose    *)
(*   expiry it awaits. `bal` is a ballot, and `left` the ticks remaining.  *)
(* - barrier[r] is the slot that a new leader must commit before it serves *)
(*   reads, and acked[r][q] is the log length that q has acknowledged to   *)
(*   it.                                                                   *)
(* - lin is the sequence of all committed commands, and made is the set of *)
(*   client writes that have been appended.                                *)
(*                                                                         *)
(* Where a comment says that an operator replaces one of Membership, the   *)
(* cfg makes that substitution, in the module that defines the operator.   *)
(***************************************************************************)
EXTENDS Membership

CONSTANTS
  Batch,  \* the maximum number of writes that one fsync makes durable
  Known   \* the slot numbers that the recording uses as the argument n of the
          \* actions Told, Kept and Lose

\* The state that r writes to disk, including writes that are not yet synced.
\* The code derives the configuration from the log.
Image(r) ==
  [epoch |-> epoch[r], members |-> members[r], opened |-> opened[r],
   promised |-> promised[r], logBallot |-> logBallot[r], log |-> log[r]]

\* The writes of r that await an fsync. In each, `of` is the replica, `number`
\* the position in its queue, `was` its Image before the write, and `send` the
\* messages to send once the write is durable.
PendingWrites(r) == {m \in msgs : m.type = "write" /\ m.of = r}
OldestWrite(r) ==
  CHOOSE w \in PendingWrites(r) :
    \A v \in PendingWrites(r) : w.number <= v.number

\* The state of r that would survive a crash now.
Durable(r) == IF PendingWrites(r) = {} THEN Image(r) ELSE OldestWrite(r).was

\* Replaces Holders, the replicas that leader r knows to hold the first n slots
\* of its log. The leader counts itself only for slots that it has synced.
DurableHolders(r, n) ==
  {q \in Replica \ {r} : acked[r][q] >= n}
    \cup {q \in {r} : /\ Durable(r).logBallot = ballot[r]
                      /\ Len(Durable(r).log) >= n}

\* Replaces DurableCommit, the commit index that r would have after a crash.
\* Membership assumes that a replica in no epoch keeps all that it has copied,
\* but here a copy may await its fsync, so only `kept` counts (see Kept).
KeptCommit(r) == kept[r]

\* Replaces Useful, which selects the messages that stay in the network. Only
\* expired lease messages are dropped.
NotExpired(m) == m.type \in {"renew", "grant"} => m.left > 0

\* The message types that report a write, and so must wait for its fsync.
SentAfterFsync == {"prepare", "promise", "accepted"}

\* Replaces Send, the last conjunct of every action except Advance. If the step
\* changed a replica's Image, it queues that write together with the messages
\* that must wait for it. A replica may reply without writing only if it has no
\* pending writes.
SendWhenDurable(sent) ==
  LET writers == {r \in Replica : Image(r)' # Image(r)}
      deferred == {m \in sent : m.type \in SentAfterFsync}
      write(r) ==
        [type |-> "write", of |-> r, was |-> Image(r), send |-> deferred,
         number |-> IF PendingWrites(r) = {} THEN 1
                    ELSE 1 + Max({w.number : w \in PendingWrites(r)})]
  IN  IF writers = {}
      THEN /\ \A m \in deferred : m.type # "prepare" => PendingWrites(m.from) = {}
           /\ msgs' = msgs \cup sent
      ELSE msgs' = msgs \cup (sent \ deferred) \cup {write(r) : r \in writers}

-------------------------------------------------------------------------------
\* The oldest n writes of r become durable, and the messages that were waiting
\* for them are sent.
Persisted(r, n) ==
  /\ alive[r]
  /\ Cardinality(PendingWrites(r)) >= n
  /\ LET done == {w \in PendingWrites(r) : w.number < OldestWrite(r).number + n}
     IN  msgs' = (msgs \ done) \cup UNION {w.send : w \in done}
  /\ UNCHANGED <<environmentVars, lin, configVars, keptVars, acceptorVars,
                 leaderVars, commit, grants>>

\* A candidate or leader resends its commit index.
Resend(r) ==
  /\ alive[r]
  /\ phase[r] # "follower"
  /\ Durable(r).promised >= ballot[r]
  /\ msgs' = msgs \cup {[type |-> "commit", bal |-> ballot[r], slot |-> commit[r]]}
  /\ UNCHANGED <<environmentVars, lin, configVars, keptVars, acceptorVars,
                 leaderVars, commit, grants>>

\* The leader gives up its ballot permanently. Replication shows why its
\* successor need not wait for the leases granted to that ballot.
Relinquish(r) ==
  /\ alive[r]
  /\ phase[r] = "leader"
  /\ Follow(r)
  /\ msgs' = msgs \cup {[type |-> "relinquish", bal |-> ballot[r]]}
  /\ UNCHANGED <<environmentVars, lin, configVars, keptVars, acceptorVars,
                 commit, grants>>

ReceiveRelinquish(r, b) ==
  /\ alive[r]
  /\ [type |-> "relinquish", bal |-> b] \in msgs
  /\ waits' = [waits EXCEPT ![r] = {g \in @ : g.bal # b}]
  /\ UNCHANGED <<msgs, environmentVars, lin, configVars, keptVars, acceptorVars,
                 phase, ballot, votes, barrier, acked, held, commit, grants>>

\* Replica r reports ("tells") that its durable commit index is at least n.
Told(r, n) ==
  /\ alive[r]
  /\ n <= commit[r]
  /\ kept' = [kept EXCEPT ![r] = Max({@, n})]
  /\ UNCHANGED <<msgs, environmentVars, lin, configVars, first, acceptorVars,
                 leaderVars, commit, grants>>

\* A recorded crash is three steps: Kept, Crash and Lose. Kept sets the durable
\* commit index of r to the value n that the restart later finds on disk. That
\* is at least what r has reported, unless the crash also undoes its entry into
\* the current epoch.
Kept(r, n) ==
  /\ n <= commit[r]
  /\ epoch[r] > 0 /\ Durable(r).epoch = epoch[r] => n >= kept[r]
  /\ kept' = [kept EXCEPT ![r] = n]
  /\ UNCHANGED <<msgs, environmentVars, lin, configVars, first, acceptorVars,
                 leaderVars, commit, grants>>

\* The crashed replica r loses its unsynced writes. The surviving log must cover
\* the durable commit index, which in turn must cover all earlier epochs.
\* Truncation need not have been durable, so only n slots stay dropped.
Lose(r, n) ==
  LET image == Durable(r)
  IN  /\ ~alive[r]
      /\ epoch' = [epoch EXCEPT ![r] = image.epoch]
      /\ members' = [members EXCEPT ![r] = image.members]
      /\ opened' = [opened EXCEPT ![r] = image.opened]
      /\ promised' = [promised EXCEPT ![r] = image.promised]
      /\ logBallot' = [logBallot EXCEPT ![r] = image.logBallot]
      /\ log' = [log EXCEPT ![r] = image.log]
      /\ msgs' = msgs \ PendingWrites(r)
      /\ IsPrefix(SubSeq(log[r], 1, kept[r]), image.log)
      /\ image.opened <= kept[r]
      /\ n <= first[r]
      /\ first' = [first EXCEPT ![r] = n]
      /\ UNCHANGED <<environmentVars, lin, leaderVars, kept, commit, grants>>

\* The initial members are in the first epoch, which has had no leader yet.
LeaderlessInit ==
  LET initialBallot == [r \in Replica |-> IF r \in First THEN Base(1) ELSE 0]
      zeroMatrix == [r \in Replica |-> [q \in Replica |-> 0]]
      emptySets == [r \in Replica |-> {}]
      zeros == [r \in Replica |-> 0]
  IN  /\ msgs = {} /\ made = {} /\ lin = <<>> /\ crashes = 0
      /\ alive = [r \in Replica |-> TRUE]
      /\ epoch = [r \in Replica |-> IF r \in First THEN 1 ELSE 0]
      /\ members = [r \in Replica |-> IF r \in First THEN First ELSE {}]
      /\ opened = zeros
      /\ promised = initialBallot /\ logBallot = initialBallot
      /\ log = [r \in Replica |-> <<>>]
      /\ phase = [r \in Replica |-> "follower"]
      /\ ballot = zeros /\ votes = emptySets /\ barrier = zeros
      /\ acked = zeroMatrix /\ commit = zeros /\ kept = zeros /\ first = zeros
      /\ grants = emptySets /\ held = zeroMatrix /\ waits = emptySets

RecordedNext ==
  \/ Next
  \/ \E r \in Replica, n \in 1 .. Batch : Persisted(r, n)
  \/ \E r \in Replica : Resend(r)
  \/ \E r \in Replica : Relinquish(r)
  \/ \E r \in Replica, b \in Ballot : ReceiveRelinquish(r, b)
  \/ \E r \in Replica, n \in Known : Told(r, n)
  \/ \E r \in Replica, n \in Known : Kept(r, n)
  \/ \E r \in Replica, n \in Known : Lose(r, n)

RecordedSpec == LeaderlessInit /\ [][RecordedNext]_vars

\* Recordings do not name zones. With a single zone, every change is allowed.
OneZone == [r \in Replica |-> "zone"]

\* Placeholders in the cfg for the constants that a recording supplies.
EmptySet == {}
EmptyFunction == <<>>
===============================================================================
