----------------------------- MODULE RaftRules -----------------------------
(* What every Raft implementation must keep true, without its messages or   *)
(* its steps. Source: figures 2 and 3 of Ongaro and Ousterhout, "In Search  *)
(* of an Understandable Consensus Algorithm". All nodes are voters, and the *)
(* membership is fixed: RaftMembershipRules lifts both assumptions.         *)
(*                                                                          *)
(* View fields: term, role, vote, commit, base, log, applied, next, match.  *)
(* log[i] is the entry at index base + i. Its value is 0 if no client wrote *)
(* it. Entries up to base are in a snapshot, and therefore committed.       *)
(*                                                                          *)
(* A report shows the values for which a \A is false, and enters no         *)
(* disjunction. Rules therefore use implications, and \A over one value.    *)
EXTENDS ElectionRules, AppliedRules

VARIABLES committed,   \* the entries that any node has shown as committed
          committedIn  \* for each of them, the term of the first node that did

LastIndex(s) == s.base + Len(s.log)
EntryAt(s, k) == s.log[k - s.base]
Retains(s, k) == s.base < k /\ k <= LastIndex(s)
\* The commit index may be volatile, so it can be below base after a restart.
CommitIndex(s) == IF s.commit < s.base THEN s.base
                  ELSE IF s.commit > LastIndex(s) THEN LastIndex(s) ELSE s.commit

\* Placeholders for entries that were in a snapshot before any view showed them as committed.
\* Those of an initial snapshot hold no client's write.
InitialEntry == [term |-> -1, value |-> 0]
UnseenEntry == [term |-> -1, value |-> -1]

committedInit ==
  LET s == node[CHOOSE n \in Nodes : \A m \in Nodes : CommitIndex(node[m]) <= CommitIndex(node[n])]
  IN [k \in 1..CommitIndex(s) |-> IF k > s.base THEN EntryAt(s, k) ELSE InitialEntry]
committedNext ==
  IF CommitIndex(After) <= Len(committed) THEN committed
  ELSE [k \in 1..CommitIndex(After) |->
          IF k <= Len(committed) THEN committed[k]
          ELSE IF k > After.base THEN EntryAt(After, k)
          \* A node that commits and compacts in one event still holds its former entries if it
          \* is the first to commit them, because only a leader can be.
          ELSE IF Retains(Before, k) THEN EntryAt(Before, k) ELSE UnseenEntry]

committedInInit == [k \in 1..Len(committed) |-> 0]
committedInNext ==
  IF Len(committed') = Len(committed) THEN committedIn
  ELSE [k \in 1..Len(committed') |-> IF k <= Len(committed) THEN committedIn[k] ELSE After.term]

HoldsCommitted(s, k) ==
  \/ k <= s.base
  \/ k <= LastIndex(s) /\ (EntryAt(s, k) = committed[k] \/ committed[k].term = -1)

CommittedValues == {committed[k].value : k \in 1..Len(committed)}
CommittedWrites == SelectSeq([k \in 1..Len(committed) |-> committed[k].value], LAMBDA v : v > 0)
\* Each unseen entry can account for one write that is not in CommittedValues.
UnseenCount == Cardinality({k \in 1..Len(committed) : committed[k] = UnseenEntry})

\* The indexes at which this step writes an entry.
Written == IF After.log = Before.log /\ After.base = Before.base THEN {}
           ELSE {k \in After.base + 1..LastIndex(After) :
                   ~Retains(Before, k) \/ EntryAt(Before, k) # EntryAt(After, k)}

-----------------------------------------------------------------------------
(* Rules that every implementation owes its clients. *)

\* A node's commit index does not exceed its log.
CommitInLog == \A n \in Nodes : node[n].commit <= LastIndex(node[n])

\* No two nodes commit different entries at one index, even at different times.
Agreement == \A n \in Nodes : LET s == node[n] IN \A index \in s.base + 1..CommitIndex(s) : HoldsCommitted(s, index)

\* A majority of the nodes stores each committed entry.
OnQuorum ==
  2 * Cardinality({n \in Nodes : \A k \in 1..Len(committed) : HoldsCommitted(node[n], k)}) <= Cardinality(Nodes) =>
    \A index \in 1..Len(committed) : \A holders \in {{n \in Nodes : HoldsCommitted(node[n], index)}} :
      2 * Cardinality(holders) > Cardinality(Nodes)

\* A leader stores every entry that was committed in its term or an earlier one.
LeaderCompleteness ==
  \A n \in Leaders : LET s == node[n] IN
    \A index \in s.base + 1..Len(committed) : committedIn[index] <= s.term => HoldsCommitted(s, index)

\* A write is acknowledged only after it is committed.
AcknowledgedCommitted ==
  LET missing == acknowledged \ CommittedValues
  IN missing # {} => Cardinality(missing) <= UnseenCount

\* Nodes apply only committed writes, in the order of the log and without gaps.
AppliedCommitted ==
  ~StartsWith(CommittedWrites, longestApplied) =>
    LET values == CommittedValues
        seen == SelectSeq(longestApplied, LAMBDA v : v \in values)
    IN StartsWith(CommittedWrites, seen) /\ Len(longestApplied) - Len(seen) <= UnseenCount

\* Two entries with the same index and term are equal, and follow equal entries.
LogMatching ==
  [][\A index \in Written : \A n \in Nodes : LET s == node[n] IN
       Retains(s, index) /\ EntryAt(s, index).term = EntryAt(After, index).term =>
         /\ EntryAt(s, index) = EntryAt(After, index)
         /\ Retains(s, index - 1) /\ Retains(After, index - 1) =>
              EntryAt(s, index - 1) = EntryAt(After, index - 1)]_node

\* A write is not appended to a log that already has it, or after it was committed at an earlier index.
NoRepeats ==
  [][\A index \in Written : LET value == EntryAt(After, index).value IN
       value # 0 => /\ \A j \in After.base + 1..index - 1 : EntryAt(After, j).value # value
                    /\ \A j \in 1..Len(committed') : j < index => committed'[j].value # value]_node

\* A node's term never decreases, even when it restarts.
TermGrows == [][After.term >= Before.term]_node

\* A node neither changes nor forgets its vote within a term, even when it restarts.
VoteStays == [][After.term = Before.term /\ Before.vote # None => After.vote = Before.vote]_node

\* A node's commit index decreases only when it restarts.
CommitGrows == [][~Restarts => After.commit >= Before.commit]_node

\* A leader commits an entry of an earlier term only together with one of its own, or if all nodes store it.
CommitsOwnTerm ==
  [][After.role = "leader" /\ After.commit > Len(committed) => \A index \in {After.commit} :
       Retains(After, index) /\ EntryAt(After, index).term # After.term =>
         \A n \in Nodes : Retains(node'[n], index) /\ EntryAt(node'[n], index) = EntryAt(After, index)]_node

-----------------------------------------------------------------------------
(* Internal rules, on a leader's record of its followers. Correct           *)
(* implementations may differ here: omit next and match to skip them.       *)

\* A leader's next index for a follower is above its match index.
NextAboveMatch ==
  \A n \in Leaders : \A m \in Nodes : LET next == node[n].next[m]  match == node[n].match[m] IN
    m # n /\ next # None /\ match # None => next > match

\* A leader's match index for a follower does not decrease within a term.
MatchGrows ==
  [][StaysLeader => \A m \in Nodes :
       m # Actor /\ Before.match[m] # None /\ After.match[m] # None => After.match[m] >= Before.match[m]]_node

-----------------------------------------------------------------------------
\* A client's write is committed.
GoalCommittedWrite == \E k \in 1..Len(committed) : committed[k].value > 0

\* For `reach`: a node replaces an entry of its log.
EntryReplaced == \E k \in Written : Retains(Before, k)

\* For `reach`: a node receives a snapshot that is ahead of its log.
SnapshotInstalled == After.base > LastIndex(Before)
=============================================================================
