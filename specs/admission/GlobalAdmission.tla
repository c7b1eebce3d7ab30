-------------------------- MODULE GlobalAdmission --------------------------
(***************************************************************************)
(* Global admission control (rate limiting) for one table. A server holds  *)
(* the table's token bucket. Routers, which receive the clients'           *)
(* operations, pay for each operation with tokens that the server has      *)
(* granted them. A router sends the server a request for more when its     *)
(* tokens run low or expire. The server has no durable state and may       *)
(* restart at any time. Its first RestartBudget restarts begin with a full *)
(* bucket, and later ones with an empty bucket. Source: the DynamoDB paper *)
(* of USENIX ATC 2022, section 4.3.                                        *)
(*                                                                         *)
(* A message stays in the network until it expires. Messages may thus be   *)
(* lost, delayed or reordered, and grants may be duplicated.               *)
(*                                                                         *)
(* There is one server at a time. Routers that a network partition divides *)
(* among k servers run k copies of this spec, and can spend k times its    *)
(* bound. No tokens go back to the server: see TokenReturn for that step.  *)
(*                                                                         *)
(* Omitted, and why that is safe:                                          *)
(* - Duplicate requests. A request leaves the network once it is granted.  *)
(*   Granting it again would only take more tokens from the server's       *)
(*   bucket, because a router credits one grant per request.               *)
(* - Request numbers, which the code sends. A router asks at most once per *)
(*   time unit, so the age of a request identifies it. Using the age keeps *)
(*   the state space finite.                                               *)
(* - The periodic renewal of the restart budget. Each renewal starts a new *)
(*   period, to which the same bound on restarts applies.                  *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANTS
  Routers,        \* the names of the request routers
  Costs,          \* the possible costs of a client operation, in tokens
  Rate,           \* the table's provisioned tokens per time unit
  BucketCap,      \* the capacity of the server's bucket
  Chunk,          \* the maximum number of tokens in one grant
  LowWater,       \* a router with fewer tokens than this asks for more
  Lifetime,       \* time units after a request at which its tokens expire
  AskInterval,    \* the minimum time between two requests of a router
  RestartBudget   \* the number of restarts that may begin with a full bucket

ASSUME LimitsAssumption ==
  /\ Rate >= 1 /\ BucketCap >= 1 /\ RestartBudget >= 0
  /\ AskInterval \in 1..Lifetime
  /\ Chunk >= LowWater
  /\ \A c \in Costs : c \in 1..LowWater

\* The smallest grant from a bucket that has enough tokens. The code sizes each
\* grant to its router's demand, which a cfg models by lowering this.
GrantMin == Chunk

(***************************************************************************)
(* A Request asks the server for tokens for `router`, and a Grant gives    *)
(* that router `tokens`. `life` is the time until the request expires,     *)
(* which counts down from Lifetime when the request is sent.               *)
(***************************************************************************)
Message ==
  [type : {"Request"}, router : Routers, life : 1..Lifetime]
    \cup
  [type : {"Grant"}, router : Routers, life : 1..Lifetime, tokens : 1..Chunk]

VARIABLES
  bucket,        \* 0..BucketCap: the tokens in the server's bucket
  restartsLeft,  \* 0..RestartBudget: the remaining budget, which is tracked by
                 \* the process that starts the servers
  tokens,        \* [Routers -> 0..Chunk]: the router's unspent tokens
  life,          \* [Routers -> 0..Lifetime]: the time until they expire
  asked,         \* [Routers -> 0..Lifetime]: the time until the router's latest
                 \* request expires
  waiting,       \* [Routers -> BOOLEAN]: that request is still unanswered
  messages,      \* the messages in the network
  spent          \* history variable: the maximum, over all time windows that
                 \* end now, of the tokens spent in the window minus Rate times
                 \* its length

vars == <<bucket, restartsLeft, tokens, life, asked, waiting, messages, spent>>

Min(a, b) == IF a < b THEN a ELSE b
Max(a, b) == IF a > b THEN a ELSE b

TypeOK ==
  /\ bucket \in 0..BucketCap
  /\ restartsLeft \in 0..RestartBudget
  /\ tokens \in [Routers -> 0..Chunk]
  /\ life \in [Routers -> 0..Lifetime]
  /\ asked \in [Routers -> 0..Lifetime]
  /\ waiting \in [Routers -> BOOLEAN]
  /\ messages \subseteq Message
  /\ spent \in Nat

Init ==
  /\ bucket = BucketCap
  /\ restartsLeft = RestartBudget
  /\ tokens = [r \in Routers |-> 0]
  /\ life = [r \in Routers |-> 0]
  /\ asked = [r \in Routers |-> 0]
  /\ waiting = [r \in Routers |-> FALSE]
  /\ messages = {}
  /\ spent = 0

-----------------------------------------------------------------------------
\* Router r is low on tokens, is not waiting for a grant, and sent its last
\* request at least AskInterval time units ago.
MayAsk(r) ==
  /\ tokens[r] < LowWater
  /\ ~waiting[r]
  /\ asked[r] <= Lifetime - AskInterval

(***************************************************************************)
(* Router r asks the server for tokens. Their lifetime starts now, before  *)
(* the server can grant them.                                              *)
(***************************************************************************)
Ask(r) ==
  /\ MayAsk(r)
  /\ asked' = [asked EXCEPT ![r] = Lifetime]
  /\ waiting' = [waiting EXCEPT ![r] = TRUE]
  /\ messages' = messages \cup
       {[type |-> "Request", router |-> r, life |-> Lifetime]}
  /\ UNCHANGED <<bucket, restartsLeft, tokens, life, spent>>

(***************************************************************************)
(* The server receives a request from r and grants between GrantMin and    *)
(* Chunk tokens, or as many as it has. If its bucket is empty, the request *)
(* waits for a refill.                                                     *)
(***************************************************************************)
Grant(r) ==
  /\ bucket > 0
  /\ \E m \in messages, size \in GrantMin..Chunk :
       /\ m.type = "Request" /\ m.router = r
       /\ LET amount == Min(size, bucket) IN
          /\ bucket' = bucket - amount
          /\ messages' = (messages \ {m}) \cup
               {[type |-> "Grant", router |-> r, life |-> m.life,
                 tokens |-> amount]}
  /\ UNCHANGED <<restartsLeft, tokens, life, asked, waiting, spent>>

(***************************************************************************)
(* Router r receives the grant that it is waiting for, which it recognizes *)
(* because the grant expires at the same time as its latest request. The   *)
(* grant replaces r's remaining tokens, which are fewer than LowWater, so  *)
(* that all of a router's tokens expire together.                          *)
(***************************************************************************)
ReceiveGrant(r) ==
  /\ waiting[r]
  /\ \E m \in messages :
       /\ m.type = "Grant" /\ m.router = r
       /\ m.life = asked[r]
       /\ tokens' = [tokens EXCEPT ![r] = m.tokens]
       /\ life' = [life EXCEPT ![r] = m.life]
  /\ waiting' = [waiting EXCEPT ![r] = FALSE]
  /\ UNCHANGED <<bucket, restartsLeft, asked, messages, spent>>

\* Router r admits a client operation of cost c and pays for it.
Spend(r, c) ==
  /\ tokens[r] >= c
  /\ tokens' = [tokens EXCEPT ![r] = @ - c]
  /\ life' = [life EXCEPT ![r] = IF tokens[r] = c THEN 0 ELSE @]
  /\ spent' = spent + c
  /\ UNCHANGED <<bucket, restartsLeft, asked, waiting, messages>>

(***************************************************************************)
(* Router r rejects a client operation for which it lacks tokens, but only *)
(* after it has asked for more.                                            *)
(***************************************************************************)
Throttle(r, c) ==
  /\ tokens[r] < c
  /\ ~MayAsk(r)
  /\ UNCHANGED vars

(***************************************************************************)
(* The server stops and another takes over the table. The new server knows *)
(* nothing of earlier grants. It starts with a full bucket if the restart  *)
(* budget allows, and otherwise with an empty one.                         *)
(***************************************************************************)
Restart ==
  /\ bucket' = IF restartsLeft > 0 THEN BucketCap ELSE 0
  /\ restartsLeft' = Max(0, restartsLeft - 1)
  /\ UNCHANGED <<tokens, life, asked, waiting, messages, spent>>

(***************************************************************************)
(* One time unit passes. The server refills its bucket, and tokens,        *)
(* requests and messages age and may expire.                               *)
(***************************************************************************)
Advance ==
  /\ bucket' = Min(BucketCap, bucket + Rate)
  /\ tokens' = [r \in Routers |-> IF life[r] <= 1 THEN 0 ELSE tokens[r]]
  /\ life' = [r \in Routers |-> Max(0, life[r] - 1)]
  /\ asked' = [r \in Routers |-> Max(0, asked[r] - 1)]
  /\ waiting' = [r \in Routers |-> waiting[r] /\ asked[r] > 1]
  /\ messages' = {[m EXCEPT !.life = @ - 1] :
                     m \in {n \in messages : n.life > 1}}
  /\ spent' = Max(0, spent - Rate)
  /\ UNCHANGED restartsLeft

Next ==
  \/ \E r \in Routers : Ask(r)
  \/ \E r \in Routers : Grant(r)
  \/ \E r \in Routers : ReceiveGrant(r)
  \/ \E r \in Routers, c \in Costs : Spend(r, c)
  \/ \E r \in Routers, c \in Costs : Throttle(r, c)
  \/ Restart
  \/ Advance

Spec == Init /\ [][Next]_vars

(***************************************************************************)
(* Time passes, a router that is low on tokens asks for more, and a router *)
(* that keeps asking is eventually served. That is, the server's queue is  *)
(* fair, and a message that is sent often enough arrives.                  *)
(***************************************************************************)
Fairness ==
  /\ WF_vars(Advance)
  /\ \A r \in Routers : SF_vars(Ask(r))
  /\ \A r \in Routers : SF_vars(Grant(r))
  /\ \A r \in Routers : SF_vars(ReceiveGrant(r))

FairSpec == Spec /\ Fairness

-----------------------------------------------------------------------------
(***************************************************************************)
(* The bound on spending. In a window of t time units, routers can spend   *)
(* only tokens granted during it or in the Lifetime - 1 units before it,   *)
(* because earlier tokens have expired. That is at most                    *)
(*                                                                         *)
(*   BucketCap + Rate * (t + Lifetime - 1) + full restarts * BucketCap.    *)
(*                                                                         *)
(* WindowBound is this amount minus Rate * t, and `spent` is the greatest  *)
(* excess over Rate * t of any window that ends now.                       *)
(***************************************************************************)
WindowBound ==
  BucketCap + Rate * (Lifetime - 1) + (RestartBudget - restartsLeft) * BucketCap

WindowInv == spent <= WindowBound

\* The tokens that the routers in S hold or are about to receive. By
\* OutstandingInv, the bound would hold even if all of them were spent now.
RECURSIVE OutstandingTokens(_)
OutstandingTokens(S) ==
  IF S = {} THEN 0
  ELSE LET r == CHOOSE r \in S : TRUE
           awaited == {m \in messages : /\ waiting[r]
                                        /\ m.type = "Grant"
                                        /\ m.router = r
                                        /\ m.life = asked[r]}
       IN tokens[r] + (IF awaited = {} THEN 0
                       ELSE (CHOOSE m \in awaited : TRUE).tokens)
            + OutstandingTokens(S \ {r})

OutstandingInv == spent + OutstandingTokens(Routers) <= WindowBound

\* Each request has at most one grant, so a router's credit is unambiguous.
OneGrantInv ==
  \A m, n \in messages :
    (/\ m.type = "Grant" /\ n.type = "Grant"
     /\ m.router = n.router /\ m.life = n.life) => m = n

\* A router holds tokens exactly while their timer is running, so tokens never
\* outlive the request that obtained them.
ExpiryInv ==
  \A r \in Routers : (tokens[r] > 0) = (life[r] > 0)

\* A router throttles only while it awaits a grant or has just asked for one.
WorkConservingInv ==
  \A r \in Routers, c \in Costs :
    ENABLED Throttle(r, c) =>
      (waiting[r] \/ asked[r] > Lifetime - AskInterval)

\* No router starves, unless the server restarts infinitely often.
NoStarvationProp ==
  \A r \in Routers : []<>(tokens[r] > 0) \/ []<><<Restart>>_vars
=============================================================================
