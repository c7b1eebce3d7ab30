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
(***************************************************************************)
EXTENDS Membership

CONSTANTS
  Batch,  \* the maximum number of writes that one fsync makes durable
  Known   \* the possible slot counts in the actions Told, Kept and Lose

\* The state of r that must survive a crash. The code derives the configuration
\* from the log.
Image(r) ==
  [epoch |-> epoch[r], members |-> members[r], opened |-> opened[r],
   promised |-> promised[r], logBallot |-> logBallot[r], log |-> log[r]]

Writes(r) == {m \in msgs : m.type = "write" /\ m.of = r}
Oldest(r) == CHOOSE w \in Writes(r) : \A v \in Writes(r) : w.number <= v.number

\* The state of r that would survive a crash now.
Durable(r) == IF Writes(r) = {} THEN Image(r) ELSE Oldest(r).was

\* Replaces Holders. The leader counts itself only for slots that it has synced.
DurableHolders(r, n) ==
  {q \in Replica \ {r} : acked[r][q] >= n}
    \cup {q \in {r} : /\ Durable(r).logBallot = ballot[r]
                      /\ Len(Durable(r).log) >= n}

\* Replaces Useful. Only expired lease messages are dropped.
StillThere(m) == m.type \in {"renew", "grant"} => m.left > 0

\* The message types that report a write, and so must wait for its fsync.
Telling == {"prepare", "promise", "accepted"}

\* Replaces Send, the last conjunct of every action except Advance. If the step
\* changed a replica's Image, it queues that write together with the messages
\* that must wait for it. A replica may reply without writing only if it has no
\* pending writes.
SendWhenDurable(sent) ==
  LET writers == {r \in Replica : Image(r)' # Image(r)}
      waiting == {m \in sent : m.type \in Telling}
      write(r) ==
        [type |-> "write", of |-> r, was |-> Image(r), send |-> waiting,
         number |-> IF Writes(r) = {} THEN 1
                    ELSE 1 + Max({w.number : w \in Writes(r)})]
  IN  IF writers = {}
      THEN /\ \A m \in waiting : m.type # "prepare" => Writes(m.from) = {}
           /\ msgs' = msgs \cup sent
      ELSE msgs' = msgs \cup (sent \ waiting) \cup {write(r) : r \in writers}

-------------------------------------------------------------------------------
\* The oldest n writes of r become durable, and the messages that were waiting
\* for them are sent.
Persisted(r, n) ==
  /\ alive[r]
  /\ Cardinality(Writes(r)) >= n
  /\ LET done == {w \in Writes(r) : w.number < Oldest(r).number + n}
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

\* Replica r reports that its durable commit index is at least n.
Told(r, n) ==
  /\ alive[r]
  /\ n <= commit[r]
  /\ kept' = [kept EXCEPT ![r] = Max({@, n})]
  /\ UNCHANGED <<msgs, environmentVars, lin, configVars, first, acceptorVars,
                 leaderVars, commit, grants>>

\* Precedes a crash of r, and sets its durable commit index to the value n that
\* the restart later finds. That is at least what r has reported, unless the
\* crash also undoes its entry into the current epoch.
Kept(r, n) ==
  /\ n <= commit[r]
  /\ epoch[r] > 0 /\ Durable(r).epoch = epoch[r] => n >= kept[r]
  /\ kept' = [kept EXCEPT ![r] = n]
  /\ UNCHANGED <<msgs, environmentVars, lin, configVars, first, acceptorVars,
                 leaderVars, commit, grants>>

\* Follows a crash of r, and discards its unsynced writes. The surviving log
\* must cover the durable commit index, which in turn must cover all earlier
\* epochs. Truncation need not have been durable, so only n slots stay dropped.
Lose(r, n) ==
  LET image == Durable(r)
  IN  /\ ~alive[r]
      /\ epoch' = [epoch EXCEPT ![r] = image.epoch]
      /\ members' = [members EXCEPT ![r] = image.members]
      /\ opened' = [opened EXCEPT ![r] = image.opened]
      /\ promised' = [promised EXCEPT ![r] = image.promised]
      /\ logBallot' = [logBallot EXCEPT ![r] = image.logBallot]
      /\ log' = [log EXCEPT ![r] = image.log]
      /\ msgs' = msgs \ Writes(r)
      /\ IsPrefix(SubSeq(log[r], 1, kept[r]), image.log)
      /\ image.opened <= kept[r]
      /\ n <= first[r]
      /\ first' = [first EXCEPT ![r] = n]
      /\ UNCHANGED <<environmentVars, lin, leaderVars, kept, commit, grants>>

\* The initial members are in the first epoch, which has had no leader yet.
NobodyLeads ==
  LET least == [r \in Replica |-> IF r \in First THEN Base(1) ELSE 0]
      nothing == [r \in Replica |-> [q \in Replica |-> 0]]
      none == [r \in Replica |-> {}]
      zero == [r \in Replica |-> 0]
  IN  /\ msgs = {} /\ made = {} /\ lin = <<>> /\ crashes = 0
      /\ alive = [r \in Replica |-> TRUE]
      /\ epoch = [r \in Replica |-> IF r \in First THEN 1 ELSE 0]
      /\ members = [r \in Replica |-> IF r \in First THEN First ELSE {}]
      /\ opened = zero
      /\ promised = least /\ logBallot = least
      /\ log = [r \in Replica |-> <<>>]
      /\ phase = [r \in Replica |-> "follower"]
      /\ ballot = zero /\ votes = none /\ barrier = zero
      /\ acked = nothing /\ commit = zero /\ kept = zero /\ first = zero
      /\ grants = none /\ held = nothing /\ waits = none

Step ==
  \/ Next
  \/ \E r \in Replica, n \in 1 .. Batch : Persisted(r, n)
  \/ \E r \in Replica : Resend(r)
  \/ \E r \in Replica : Relinquish(r)
  \/ \E r \in Replica, b \in Ballot : ReceiveRelinquish(r, b)
  \/ \E r \in Replica, n \in Known : Told(r, n)
  \/ \E r \in Replica, n \in Known : Kept(r, n)
  \/ \E r \in Replica, n \in Known : Lose(r, n)

RecordedSpec == NobodyLeads /\ [][Step]_vars

\* Recordings do not name zones. With a single zone, every change is allowed.
OneZone == [r \in Replica |-> "zone"]

\* Placeholders in the cfg for the constants that a recording supplies.
Nobody == {}
NoFunction == <<>>
===============================================================================
