----------------------------- MODULE RecordedGroup -----------------------------
(***************************************************************************)
(* The spec against which `triad validate` checks a recorded run of one    *)
(* replication group.                                                      *)
(*                                                                         *)
(* The protocol is that of Membership, with the fsyncs of                  *)
(* RecordedMembership. This module adds the results that clients see. The  *)
(* rules are those of Replication ("Clients"), extended to log entries     *)
(* that write several keys and to groups that change members or split:     *)
(* - A read returns the last value in the committed log.                   *)
(* - A leader evaluates a write against its whole log, including           *)
(*   uncommitted entries.                                                  *)
(* - A request is logged at most once, and is never refused once logged.   *)
(* - A write is acknowledged after its slot is chosen. A refusal is a      *)
(*   read, so it also needs the lease.                                     *)
(* - The child of a split starts with its parent's chosen log.             *)
(*                                                                         *)
(* Omitted: how a leader computes a write from the values that it read     *)
(* (expressions, index entries, the steps of Transaction.tla), and reads   *)
(* of key ranges, which nodes do not record.                               *)
(*                                                                         *)
(* Pending replies are stored in msgs, as pending disk writes are, so that *)
(* the actions of Membership apply unchanged.                              *)
(***************************************************************************)
EXTENDS RecordedMembership

CONSTANTS
  Inherited,  \* the parent's log up to the split; empty for any other group
  LastSlot,   \* the length of the longest log
  Value,      \* the values of items and answers, Absent included
  Versions,   \* [key -> Seq([slot, call, value, moved])]: the writes to a key
              \* that any leader logged, latest slot first. `moved` marks a
              \* split that gives the key to a child.
  Attempts    \* [request -> SUBSET [slot, call]]: where leaders logged it

Absent == "absent"
Key == DOMAIN Versions
Request == DOMAIN Attempts
Slot == 0 .. LastSlot

protocolVars == <<environmentVars, lin, configVars, keptVars, acceptorVars,
                  leaderVars, commit, grants>>

IsLogged(commands, n, entry) ==
  entry.slot <= n /\ commands[entry.slot] = entry.call

\* The value of a key after n commands.  A split removes keys only when it is
\* applied, and a leader may decide on a longer log than it has applied.
ValueAt(commands, n, applied, key) ==
  LET versions == Versions[key]
      counts(i) ==
        IsLogged(commands, IF versions[i].moved THEN applied ELSE n, versions[i])
  IN  IF \E i \in DOMAIN versions : counts(i)
      THEN versions[CHOOSE i \in DOMAIN versions :
                      counts(i) /\ \A j \in 1 .. i - 1 : ~counts(j)].value
      ELSE Absent

Committed(r, key) == ValueAt(log[r], commit[r], commit[r], key)

Pending(r, key) ==
  {ValueAt(log[r], Len(log[r]), applied, key) :
     applied \in {commit[r], Len(log[r])}}

LoggedAt(r, request) ==
  {a.slot : a \in {b \in Attempts[request] : IsLogged(log[r], Len(log[r]), b)}}

Replies(r) == {m \in msgs : m.type = "reply" /\ m.of = r}

TakesRequests(r) == alive[r] /\ phase[r] = "leader" /\ promised[r] = ballot[r]

\* Replaces Chosen, whose cost is quadratic in the length of the log. The result
\* is the same, because Holders changes only where a member's log ends.
ChosenAtEdges(r) ==
  LET edges == {acked[r][q] : q \in Replica}
                 \cup {Len(Durable(r).log), Len(log[r])}
  IN  Max({0} \cup {n \in edges : /\ n <= Len(log[r])
                                  /\ IsQuorum(Holders(r, n), members[r])})

-------------------------------------------------------------------------------
(* Reads *)

StrongReadReturns(r, key, value) ==
  /\ Serving(r)
  /\ value = Committed(r, key)
  /\ UNCHANGED vars

\* Items that were copied from another replica may be ahead of the log.
EventualReadReturns(r, key, value) ==
  /\ alive[r]
  /\ r \in Storage
  /\ \E n \in commit[r] .. Len(lin) : value = ValueAt(lin, n, n, key)
  /\ UNCHANGED vars

-------------------------------------------------------------------------------
\* Writes. One step of the code corresponds to any number of Sees and Compares
\* steps, followed by Put and Await, by Refuse, or (for a request that is
\* already logged) by Await alone.

\* The leader reads a value in order to decide a write.
Sees(r, key, value) ==
  /\ TakesRequests(r)
  /\ value \in Pending(r, key)
  /\ UNCHANGED vars

\* The leader evaluates the condition that a key has a value.
Compares(r, key, value, holds) ==
  /\ TakesRequests(r)
  /\ \E seen \in Pending(r, key) : holds = (seen = value)
  /\ UNCHANGED vars

\* Queues a reply, and discards any that were pending under an earlier ballot.
Expect(r, request, slot, ok, answer) ==
  /\ msgs' = (msgs \ {m \in Replies(r) : m.bal # ballot[r]})
               \cup {[type |-> "reply", of |-> r, bal |-> ballot[r],
                      request |-> request, slot |-> slot, ok |-> ok,
                      answer |-> answer]}
  /\ UNCHANGED protocolVars

\* The request is in the leader's log exactly once, and waits to be chosen.
Await(r, request, slot, answer) ==
  /\ TakesRequests(r)
  /\ LoggedAt(r, request) = {slot}
  /\ Expect(r, request, slot, TRUE, answer)

\* The leader refuses a request and logs nothing. Its reply waits until all the
\* slots that it read are committed.
Refuse(r, request, slot, answer) ==
  /\ TakesRequests(r)
  /\ Open(r)
  /\ LoggedAt(r, request) = {}
  /\ slot = Len(log[r])
  /\ Expect(r, request, slot, FALSE, answer)

\* Replies are sent in slot order. A refusal may still be sent after a
\* membership change was proposed, because it was decided earlier. A leader that
\* has ended its epoch still acknowledges writes, but no longer has the lease.
Reply(r, request, status, answer) ==
  /\ alive[r]
  /\ \E w \in Replies(r) :
       /\ w.request = request
       /\ w.bal = ballot[r] \/ EpochOf(w.bal) + 1 = epoch[r]
       /\ w.slot <= commit[r]
       /\ \A v \in Replies(r) : v.slot >= w.slot
       /\ status = IF w.ok THEN "ok"
                   ELSE IF w.bal = ballot[r] THEN "failed" ELSE "unknown"
       /\ answer = IF status = "unknown" THEN Absent ELSE w.answer
       /\ status = "ok" => w.slot \in LoggedAt(r, request)
       /\ status = "failed" => Settled(r) /\ HasLease(r)
       /\ msgs' = msgs \ {w}
       /\ UNCHANGED protocolVars

-------------------------------------------------------------------------------
(* The environment *)

\* Takes `ticks` steps of Advance at once, because a real run spends most of its
\* time waiting. After Lease ticks, nothing is left to expire.
Elapse(ticks) ==
  LET aged(S) == {[g EXCEPT !.left = @ - ticks] : g \in {h \in S : h.left > ticks}}
      about == {m \in msgs : m.type \in {"renew", "grant"}}
  IN  /\ grants' = [r \in Replica |-> aged(grants[r])]
      /\ waits' = [r \in Replica |-> aged(waits[r])]
      /\ held' = [r \in Replica |-> [q \in Replica |->
                    IF held[r][q] > ticks THEN held[r][q] - ticks ELSE 0]]
      /\ msgs' = (msgs \ about) \cup aged(about)
      /\ UNCHANGED <<phase, ballot, votes, barrier, acked, acceptorVars,
                     environmentVars, lin, configVars, keptVars, commit>>

\* A client retries a request. A later leader that lacks it may log an identical
\* entry in the same slot, which Membership treats as the same command.
Retry(c) ==
  /\ made' = made \ {c}
  /\ UNCHANGED <<msgs, alive, crashes, lin, configVars, keptVars, acceptorVars,
                 leaderVars, commit, grants>>

\* The next two actions only remove behaviours.  They keep the states of a long
\* run small and few.

\* A Grant step that answers the particular renewal with `left` ticks remaining.
GrantFor(r, left) ==
  /\ Grant(r)
  /\ msgs' = msgs \cup {[type |-> "grant", bal |-> promised[r], from |-> r,
                         left |-> left]}

\* The network loses the messages about earlier ballots and slots.
Discard(b, slot) ==
  /\ msgs' = {m \in msgs :
               CASE m.type \in {"accept", "commit"} -> m.bal >= b /\ m.slot >= slot
                 [] m.type = "accepted" -> m.bal >= b /\ m.length >= slot
                 [] m.type \in {"prepare", "promise", "join"} -> m.bal >= b
                 [] OTHER -> TRUE}
  /\ UNCHANGED protocolVars

-------------------------------------------------------------------------------
\* The initial state of a split's child. As in Birth.tla, its first members have
\* already joined Leader's ballot.
Forked ==
  LET b == Base(1) + 1
      n == Len(Inherited)
      ofFirst(value, other) == [r \in Replica |-> IF r \in First THEN value ELSE other]
      ofLeader(value, other) == [r \in Replica |-> IF r = Leader THEN value ELSE other]
      zero == [r \in Replica |-> 0]
      none == [r \in Replica |-> {}]
  IN  /\ msgs = {} /\ made = {} /\ lin = Inherited /\ crashes = 0
      /\ alive = [r \in Replica |-> TRUE]
      /\ epoch = ofFirst(1, 0) /\ members = ofFirst(First, {})
      /\ promised = ofFirst(b, 0) /\ logBallot = ofFirst(b, 0)
      /\ log = ofFirst(Inherited, <<>>)
      /\ opened = ofFirst(n, 0) /\ commit = ofFirst(n, 0)
      /\ kept = ofFirst(n, 0) /\ first = ofFirst(n, 0)
      /\ phase = ofLeader("leader", "follower")
      /\ ballot = ofLeader(b, 0) /\ barrier = ofLeader(n, 0)
      /\ acked = ofLeader([ofFirst(n, 0) EXCEPT ![Leader] = 0], zero)
      /\ votes = none /\ grants = none /\ waits = none
      /\ held = [r \in Replica |-> zero]

GroupInit == IF Inherited = <<>> THEN NobodyLeads ELSE Forked

GroupStep ==
  \/ Step
  \/ \E r \in Replica, key \in Key, value \in Value : StrongReadReturns(r, key, value)
  \/ \E r \in Replica, key \in Key, value \in Value : EventualReadReturns(r, key, value)
  \/ \E r \in Replica, key \in Key, value \in Value : Sees(r, key, value)
  \/ \E r \in Replica, key \in Key, value \in Value, holds \in BOOLEAN :
       Compares(r, key, value, holds)
  \/ \E r \in Replica, request \in Request, slot \in Slot, answer \in Value :
       Await(r, request, slot, answer)
  \/ \E r \in Replica, request \in Request, slot \in Slot, answer \in Value :
       Refuse(r, request, slot, answer)
  \/ \E r \in Replica, request \in Request, status \in {"ok", "failed", "unknown"},
        answer \in Value : Reply(r, request, status, answer)
  \/ \E ticks \in 1 .. Lease : Elapse(ticks)
  \/ \E c \in Call : Retry(c)
  \/ \E r \in Replica, left \in 1 .. Lease : GrantFor(r, left)
  \/ \E b \in Ballot, slot \in Slot : Discard(b, slot)

GroupSpec == GroupInit /\ [][GroupStep]_vars
===============================================================================
