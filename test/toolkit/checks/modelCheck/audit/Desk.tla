---- MODULE Desk ----
(* Clients ask, and a desk logs its answers. A lost answer loses every later log, whereas *)
(* most states that follow a lost question are also reached in another order.            *)
EXTENDS Integers, Sequences, TLC
CONSTANTS Clients, Size
ASSUME Size > 1
VARIABLES pc, msgs, log, alarm, last
vars == <<pc, msgs, log, alarm, last>>

Init == /\ pc = [c \in Clients |-> "idle"]
        /\ msgs = {}
        /\ log = <<>>
        /\ alarm = -1
        /\ last = CHOOSE word \in {"start", "begin"} : TRUE
Ask(c) == /\ pc[c] = "idle"
          /\ pc' = [pc EXCEPT ![c] = "waiting"]
          /\ msgs' = msgs \cup {[from |-> c]}
          /\ last' = CHOOSE word \in {"question", "inquiry"} : TRUE
          /\ UNCHANGED <<log, alarm>>
Answer == \E m \in msgs : /\ pc' = [pc EXCEPT ![m.from] = "done"]
                          /\ msgs' = msgs \ {m}
                          /\ log' = Append(log, m.from)
                          /\ last' = "answer"
                          /\ UNCHANGED alarm
Leave(c) == /\ pc[c] = "done"
            /\ pc' = [pc EXCEPT ![c] = "idle"]
            /\ UNCHANGED <<msgs, log, alarm, last>>

StartsAlike(n) == Len(log) = Size /\ \A i \in 1..n : log[i] = log[1]
IsStarved == StartsAlike(Size) /\ \A c \in Clients : pc[c] = "waiting"
Alarm == IsStarved /\ alarm' = 1 /\ UNCHANGED <<pc, msgs, log, last>>
Never == alarm = 1 /\ msgs = {} /\ UNCHANGED vars
Next == Alarm \/ Never \/ Answer \/ \E c \in Clients : Ask(c) \/ Leave(c)
Spec == Init /\ [][Next]_vars

Bounded == Len(log) <= Size
Symmetry == Permutations(Clients)
Variables == <<pc, msgs, log, alarm>>
Computed == [pc |-> pc, log |-> log, rings |-> alarm = 1]
TakesTurns == Len(log') = 2 => log'[1] # log'[2]
TypeOK == pc \in [Clients -> {"idle", "waiting", "done"}]
Grows == log = <<>> /\ [][Len(log') = Len(log) + 1]_log

(* These are violated. *)
OftenFalse == ~StartsAlike(4)
RarelyFalse == ~(StartsAlike(Size) /\ \A c \in Clients : pc[c] = "idle")
Silent == alarm = -1
OftenFalseStep == [][~StartsAlike(4)]_pc
StartsFull == Len(log) = Size

(* Variants, with which a test makes the checkers differ. *)
WiderInit == Init \/ (pc = [c \in Clients |-> "done"] /\ msgs = {} /\ log = <<>> /\ alarm = -1 /\ last = "")
WiderSpec == WiderInit /\ [][Next]_vars
(* It has further steps, but no further states. *)
Reset == pc' = [c \in Clients |-> "idle"] /\ msgs' = {} /\ log' = <<>> /\ alarm' = -1 /\ last' = CHOOSE word \in {"start", "begin"} : TRUE
ResetSpec == Init /\ [][Next \/ Reset]_vars
StuckSpec == Init /\ [][Answer]_vars
Undefined == log[Size + 2] \in Clients
====
