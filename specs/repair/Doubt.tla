-------------------------------- MODULE Doubt --------------------------------
(***************************************************************************)
(* How a group goes on whose members may have forgotten the end of their   *)
(* logs.  Where power fails during a sync, a log may lack a record that    *)
(* intact ones follow.  Mostly it was never durable, and nobody was told   *)
(* of it; but a disk that is damaged, or that had not synced what it said  *)
(* it had, leaves the same.  Such a member is *in doubt*: it goes on from  *)
(* what stands before the hole, and may have promised and accepted more.   *)
(*                                                                         *)
(* Members that are not in doubt elect leaders among themselves, as ever.  *)
(* Who is in doubt counts only in a ballot that every member promised, and *)
(* that began after its doubt: then whatever was chosen is held by one of  *)
(* them, and nothing that the member forgot can come true any more.  It    *)
(* takes over the log of that ballot, and is in doubt no longer.  To know  *)
(* which ballots are that new it has every other member say what that one  *)
(* has promised by now.                                                    *)
(*                                                                         *)
(* A member that is lost for good would be waited for for ever.  Once an   *)
(* operator says so, "every member" means those that are left.  That keeps *)
(* what was acknowledged unless a disk in doubt has lost what was durable, *)
(* too; nobody can know whether one has, so no program decides it.         *)
(*                                                                         *)
(* Left out, and why that is safe:                                         *)
(*  - Logs: they are inherited and joined whole (Replication), so a ballot *)
(*    has one value here.                                                  *)
(*  - Leases: nobody remembers one after a crash, hole or no hole.         *)
(*  - Crashes without a hole: who is slow for ever does as much harm.      *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets, Quorum

CONSTANTS
  Replicas,   \* the members of the group
  Odd, Even,  \* those that lead the ballots with odd and with even numbers
  Torn,       \* those whose power may fail during a sync
  Frail,      \* those of them whose disks may lose what was durable
  Mortal,     \* those that may be lost for good
  BallotMax,  \* how many ballots there are
  HoleMax     \* how often a crash leaves a hole in a log

Ballots == 1..BallotMax

Owner(b) == IF b % 2 = 1 THEN Odd ELSE Even

ASSUME MembersAssumption ==
  /\ {Odd, Even} \cup Torn \cup Mortal \subseteq Replicas
  /\ Frail \subseteq Torn

VARIABLES
  doubt,     \* the members in doubt
  promised,  \* the greatest ballot that a member promised
  accepted,  \* the ballot whose value it holds; 0: none
  told,      \* [of, by, promised] what a member in doubt was told since
  joining,   \* [Replicas -> SUBSET Ballots] what it promised in this doubt
  asking,    \* the ballots whose owners still wait for promises
  promises,  \* every promise ever sent; `sure` unless it came in doubt
  value,     \* of a ballot: the one that brought its value first; 0: none yet
  joined,    \* of a ballot: who told its leader that it holds the value
  lost,      \* the members that are lost for good, by an operator's word
  holes      \* auxiliary: crashes so far that left a hole

own == <<doubt, promised, accepted, told, joining>>
ballots == <<asking, promises, value, joined>>
vars == <<own, ballots, lost, holes>>

Left == Replicas \ lost

TypeOK ==
  /\ doubt \subseteq Replicas
  /\ promised \in [Replicas -> 0..BallotMax]
  /\ accepted \in [Replicas -> 0..BallotMax]
  /\ told \subseteq [of: Replicas, by: Replicas, promised: 0..BallotMax]
  /\ joining \in [Replicas -> SUBSET Ballots]
  /\ asking \subseteq Ballots
  /\ promises \subseteq [ballot: Ballots, from: Replicas,
                         accepted: 0..BallotMax, sure: BOOLEAN]
  /\ value \in [Ballots -> 0..BallotMax]
  /\ joined \in [Ballots -> SUBSET Replicas]
  /\ lost \subseteq Mortal
  /\ holes \in 0..HoleMax

Init ==
  /\ doubt = {}
  /\ promised = [r \in Replicas |-> 0]
  /\ accepted = [r \in Replicas |-> 0]
  /\ told = {}
  /\ joining = [r \in Replicas |-> {}]
  /\ asking = {}
  /\ promises = {}
  /\ value = [b \in Ballots |-> 0]
  /\ joined = [b \in Ballots |-> {}]
  /\ lost = {}
  /\ holes = 0

-----------------------------------------------------------------------------
(* A member in doubt knows that this one began the ballot after its doubt. *)
IsNew(r, b, by) ==
  \E t \in told : t.of = r /\ t.by = by /\ t.promised < b

(***************************************************************************)
(* A member promises a ballot.  One in doubt promises only what is new to  *)
(* it, and says that it is in doubt.                                       *)
(***************************************************************************)
Vow(r, b) ==
  /\ r \in Left /\ promised[r] < b
  /\ promised' = [promised EXCEPT ![r] = b]
  /\ promises' = {p \in promises : p.ballot # b \/ p.from # r}
       \cup {[ballot |-> b, from |-> r, accepted |-> accepted[r],
              sure |-> r \notin doubt]}
  /\ joining' = IF r \in doubt
                THEN [joining EXCEPT ![r] = @ \cup {b}] ELSE joining
  /\ UNCHANGED <<doubt, accepted, told, value, joined, lost, holes>>

(***************************************************************************)
(* A member stands for election.  One in doubt does not know which ballots *)
(* it had: it takes one that is greater than all that the others promised. *)
(***************************************************************************)
Stand(r, b) ==
  /\ r = Owner(b) /\ b \notin asking
  /\ r \in doubt => \A q \in Left \ {r} : IsNew(r, b, q)
  /\ Vow(r, b)
  /\ asking' = asking \cup {b}

Answer(r, b) ==
  /\ r # Owner(b)
  /\ \E p \in promises : p.ballot = b /\ p.from = Owner(b)
  /\ r \in doubt => IsNew(r, b, Owner(b))
  /\ Vow(r, b)
  /\ UNCHANGED asking

(* Of a ballot: every member has promised it. *)
IsPromisedByAll(b) ==
  \A r \in Left : \E p \in promises : p.ballot = b /\ p.from = r

(* The value of the greatest ballot that any of these had accepted. *)
Best(some, b) ==
  LET best == CHOOSE p \in some : \A q \in some : p.accepted >= q.accepted
  IN IF best.accepted = 0 THEN b ELSE value[best.accepted]

(***************************************************************************)
(* A candidate that has heard these members leads: a majority that is not  *)
(* in doubt, itself included; or else all members.                         *)
(***************************************************************************)
Lead(b, some) ==
  LET heard == {p \in promises : p.ballot = b /\ p.from \in some}
  IN /\ b \in asking /\ promised[Owner(b)] = b
     /\ {p.from : p \in heard} = some
     /\ \/ Left \subseteq some
        \/ /\ \A p \in heard : p.sure
           /\ Owner(b) \in some
           /\ IsQuorum(some, Replicas)
     /\ value' = [value EXCEPT ![b] = Best(heard, b)]
     /\ asking' = asking \ {b}
     /\ UNCHANGED <<own, promises, joined, lost, holes>>

(***************************************************************************)
(* A member takes over the value of the ballot that it promised.  One in   *)
(* doubt is asked to once all have promised; then its doubt is over.       *)
(***************************************************************************)
Join(r, b) ==
  /\ value[b] # 0
  /\ r \in Left /\ promised[r] = b /\ accepted[r] < b
  /\ r \in doubt => b \in joining[r] /\ IsPromisedByAll(b)
  /\ accepted' = [accepted EXCEPT ![r] = b]
  /\ joined' = [joined EXCEPT ![b] = @ \cup {r}]
  /\ doubt' = doubt \ {r}
  /\ told' = {t \in told : t.of # r}
  /\ joining' = [joining EXCEPT ![r] = {}]
  /\ UNCHANGED <<promised, asking, promises, value, lost, holes>>

(* A member tells one in doubt what it has promised by now: once is enough. *)
Tell(q, r) ==
  /\ r \in doubt /\ q # r /\ {q, r} \subseteq Left
  /\ \A t \in told : t.of # r \/ t.by # q
  /\ told' = told \cup {[of |-> r, by |-> q, promised |-> promised[q]]}
  /\ UNCHANGED <<doubt, promised, accepted, joining, ballots, lost, holes>>

-----------------------------------------------------------------------------
(***************************************************************************)
(* Power fails during a sync, and the log has a hole.  What is missing was *)
(* never durable, and nobody was told of it; but a disk may lose more.     *)
(***************************************************************************)
Tear(r) ==
  /\ r \in Torn \ lost
  /\ holes < HoleMax
  /\ holes' = holes + 1
  /\ \/ UNCHANGED <<promised, accepted>>
     \/ /\ r \in Frail
        /\ \E held \in {0} \cup {b \in Ballots : r \in joined[b]} :
           \E vow \in held..promised[r] :
             /\ accepted' = [accepted EXCEPT ![r] = held]
             /\ promised' = [promised EXCEPT ![r] = vow]
  /\ doubt' = doubt \cup {r}
  /\ told' = {t \in told : t.of # r}
  /\ joining' = [joining EXCEPT ![r] = {}]
  /\ asking' = {b \in asking : Owner(b) # r}
  /\ UNCHANGED <<promises, value, joined, lost>>

MayGiveUp(some) == IsQuorum(Replicas \ some, Replicas)

(* An operator gives a member up, as long as most are left. *)
GiveUp(r) ==
  /\ r \in Mortal \ lost
  /\ MayGiveUp(lost \cup {r})
  /\ lost' = lost \cup {r}
  /\ asking' = {b \in asking : Owner(b) # r}
  /\ UNCHANGED <<own, promises, value, joined, holes>>

-----------------------------------------------------------------------------
Next ==
  \/ \E r \in Replicas, b \in Ballots : Stand(r, b)
  \/ \E r \in Replicas, b \in Ballots : Answer(r, b)
  \/ \E b \in Ballots, some \in SUBSET Replicas : Lead(b, some)
  \/ \E r \in Replicas, b \in Ballots : Join(r, b)
  \/ \E q, r \in Replicas : Tell(q, r)
  \/ \E r \in Replicas : Tear(r)
  \/ \E r \in Replicas : GiveUp(r)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(* What a majority holds is acknowledged. *)
Chosen(b) == value[b] # 0 /\ IsQuorum(joined[b], Replicas)

(* What is acknowledged is what every later ballot brings. *)
KeptInv ==
  \A b, c \in Ballots :
    Chosen(b) /\ c > b /\ value[c] # 0 => value[c] = value[b]

(* A ballot has one value: what is under way of it is never contradicted. *)
OneValueProp ==
  [][\A b \in Ballots : value[b] # 0 => value'[b] = value[b]]_vars
=============================================================================
