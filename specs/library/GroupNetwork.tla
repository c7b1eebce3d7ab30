----------------------------- MODULE GroupNetwork -----------------------------
(***************************************************************************)
(* The network and the disks of a replication group. The network is a set  *)
(* of messages, which may be received in any order, any number of times,   *)
(* or never. A write becomes durable some time after it is made, and the   *)
(* messages that report it wait until then.                                *)
(*                                                                         *)
(* To follow the protocol, read Send(sent) as msgs' = msgs \cup sent, and  *)
(* skip to the section on writes. The rest only keeps models small: it     *)
(* drops each message once it can no longer change any receiver's state.   *)
(***************************************************************************)
EXTENDS GroupState

CONSTANTS
  Cut,         \* broken links: <<p, q>> means that q never receives from p,
               \* except for announcements and copies
  AtomicFsync  \* TRUE makes every write durable in the step that makes it

\* The replicas that can receive from the owner of ballot b.
Receivers(b) == {q \in Replica \ {Owner[b]} : <<Owner[b], q>> \notin Cut}

\* The owner of ballot b can receive from q.
CanReachOwner(q, b) == <<q, Owner[b]>> \notin Cut

\* The reachable replicas that are members of the epoch of ballot b, or will be
\* once they have entered it. A crash returns a replica to its durable epoch.
Participants(b) ==
  {q \in Receivers(b) :
     \/ epoch[q] = EpochOf(b) /\ q \in members[q]
     \/ /\ epoch[q] < EpochOf(b)
        /\ epoch[Owner[b]] = EpochOf(b)
        /\ q \in members[Owner[b]]
     \/ epoch[q] > EpochOf(b) /\ EpochOf(Durable(q).promised) <= EpochOf(b)}

\* Message m could still change the state of some receiver. `active` means that
\* the owner of m's ballot is still its candidate or leader.
Useful(m) ==
  LET leads == phase[Owner[m.bal]] = "leader" /\ ballot[Owner[m.bal]] = m.bal
      active == phase[Owner[m.bal]] # "follower" /\ ballot[Owner[m.bal]] = m.bal
  IN  CASE m.type = "prepare" ->
             active /\ \E q \in Participants(m.bal) :
                         /\ Durable(q).promised <= m.bal
                         /\ Durable(q).logBallot < m.bal
        [] m.type = "promise" ->
             /\ active /\ CanReachOwner(m.from, m.bal)
             /\ acked[Owner[m.bal]][m.from] = 0
        [] m.type = "join" ->
             /\ m.to \in Participants(m.bal)
             /\ Durable(m.to).promised <= m.bal
             /\ Durable(m.to).logBallot < m.bal
        [] m.type = "accept" ->
             \E q \in Participants(m.bal) :
               /\ Durable(q).promised <= m.bal
               /\ \/ Durable(q).logBallot < m.bal
                  \/ Len(Durable(q).log) < m.slot
        [] m.type = "accepted" ->
             /\ leads /\ CanReachOwner(m.from, m.bal)
             /\ acked[Owner[m.bal]][m.from] < m.length
        [] m.type = "commit" ->
             \E q \in Participants(m.bal) :
               /\ commit[q] < m.slot \/ ~IsEpochDurable(q)
               /\ Durable(q).logBallot <= m.bal
               /\ \/ Durable(q).promised <= m.bal
                  \/ logBallot[q] = m.bal
                  \/ ~IsEpochDurable(q) /\ Durable(q).logBallot = m.bal
        [] m.type = "renew" ->
             /\ m.left > 0
             /\ \E q \in Participants(m.bal) : Durable(q).promised <= m.bal
        [] m.type = "grant" ->
             /\ leads /\ CanReachOwner(m.from, m.bal)
             /\ m.left > held[Owner[m.bal]][m.from]
        [] m.type = "relinquish" ->
             \E q \in Receivers(m.bal) \cap Storage : relinquished[q] < m.bal
        [] m.type = "epoch" ->
             \E q \in m.members : EpochOf(Durable(q).promised) < m.epoch
        [] m.type = "reply" -> calls[m.call].status \in {"invoked", "taken"}

\* Adds the messages `sent` to the network, and drops those that are no longer
\* useful. It must be the last conjunct of an action, because it reads the other
\* primed variables.
Send(sent) == msgs' = {m \in msgs \cup sent : Useful(m)'}
SendNothing == Send({})

-------------------------------------------------------------------------------
(* Writes *)

\* Replica r makes `image` its acceptor state. Unless fsync is atomic, the write
\* is queued, together with the messages `send` that must wait for it.
Store(r, image, send) ==
  /\ promised' = [promised EXCEPT ![r] = image.promised]
  /\ logBallot' = [logBallot EXCEPT ![r] = image.logBallot]
  /\ log' = [log EXCEPT ![r] = image.log]
  /\ IF AtomicFsync
     THEN UNCHANGED unsynced
     ELSE unsynced' = [unsynced EXCEPT
                         ![r] = Append(@, [was |-> Image(r), send |-> send])]

\* Replica r writes `image`. The messages in `send` are sent once the write is
\* durable, and those in `sendNow` immediately.
Write(r, image, send, sendNow) ==
  /\ Store(r, image, send)
  /\ Send(IF AtomicFsync THEN sendNow \cup send ELSE sendNow)
===============================================================================
