---- MODULE Gate ----
(* Clients pass a gate one at a time. With weak fairness, two of them can starve the third. *)
EXTENDS Naturals, Sequences
CONSTANT Size
VARIABLES pc, round
vars == <<pc, round>>
Clients == 1..3

Init == pc = [c \in Clients |-> "idle"] /\ round = 0
Move(c, from, to) == pc[c] = from /\ pc' = [pc EXCEPT ![c] = to]
Ask(c) == Move(c, "idle", "waiting") /\ UNCHANGED round
Enter(c) == (\A d \in Clients : pc[d] # "inside") /\ Move(c, "waiting", "inside") /\ UNCHANGED round
Leave(c) == Move(c, "inside", "idle") /\ round' = (round + 1) % Size
GiveUp(c) == Move(c, "waiting", "idle") /\ UNCHANGED round
Next == \E c \in Clients : Ask(c) \/ Enter(c) \/ Leave(c)

Fair(strong) == /\ \A c \in Clients : WF_vars(Leave(c))
                /\ \A c \in strong : SF_vars(Enter(c))
                /\ \A c \in Clients \ strong : WF_vars(Enter(c))
StrongSpec == Init /\ [][Next]_vars /\ Fair(Clients)
WeakSpec == Init /\ [][Next]_vars /\ Fair({})
UnevenSpec == Init /\ [][Next]_vars /\ Fair({1, 2})
ImpatientSpec == Init /\ [][Next \/ GiveUp(1)]_vars /\ Fair(Clients)
(* Its steps lie on no cycle, and its fair action fails on some of them. *)
Count == round < Size /\ round' = round + 1 /\ pc' \in [Clients -> {"idle", "waiting"}]
FailingSpec == Init /\ [][Count]_vars
                    /\ WF_vars(Count /\ (pc'[1] = "idle" \/ Head(<<>>)))

(* StrongSpec has these properties, and WeakSpec does not. *)
Served == \A c \in Clients : pc[c] = "waiting" ~> pc[c] = "inside"
StronglyFair == \A c \in Clients : SF_vars(Enter(c))
Rests == \A c \in Clients : []<>(pc[c] # "waiting")
(* TLC reduces this implication to the negation of its premise. *)
Simplified == Served /\ [](round = Size => \E c \in {} : <>(pc[c] = "idle"))

(* A client may stay idle. *)
Returns == []<>(pc[1] = "inside")
Ends == <>(round = Size)
====
