-------------------------------- MODULE Lock --------------------------------
(***************************************************************************)
(* A lock with a FIFO queue of waiting clients, in PlusCal.  Replace it    *)
(* by your own algorithm: each label is one step, and one function of the  *)
(* code.  To translate it: bisim check specs/Lock.tla --write-translation  *)
(***************************************************************************)
EXTENDS Naturals, Sequences

CONSTANTS
  Clients, \* the clients that request the lock
  Nobody   \* the holder of a free lock

ASSUME Nobody \notin Clients

(* --algorithm Lock
variables
  holder = Nobody; \* who has the lock
  line = <<>>;     \* who waits for it, the next one first

fair process client \in Clients
begin
  Ask:
    line := Append(line, self);
  Enter:
    await holder = Nobody /\ Head(line) = self;
    holder := self;
    line := Tail(line);
  Leave:
    holder := Nobody;
    goto Ask;
end process;
end algorithm; *)
\* BEGIN TRANSLATION (chksum(pcal) = "c195a679" /\ chksum(tla) = "597b45a8")
VARIABLES holder, line, pc

vars == << holder, line, pc >>

ProcSet == (Clients)

Init == (* Global variables *)
        /\ holder = Nobody
        /\ line = <<>>
        /\ pc = [self \in ProcSet |-> "Ask"]

Ask(self) == /\ pc[self] = "Ask"
             /\ line' = Append(line, self)
             /\ pc' = [pc EXCEPT ![self] = "Enter"]
             /\ UNCHANGED holder

Enter(self) == /\ pc[self] = "Enter"
               /\ holder = Nobody /\ Head(line) = self
               /\ holder' = self
               /\ line' = Tail(line)
               /\ pc' = [pc EXCEPT ![self] = "Leave"]

Leave(self) == /\ pc[self] = "Leave"
               /\ holder' = Nobody
               /\ pc' = [pc EXCEPT ![self] = "Ask"]
               /\ line' = line

client(self) == Ask(self) \/ Enter(self) \/ Leave(self)

(* Allow infinite stuttering to prevent deadlock on termination. *)
Terminating == /\ \A self \in ProcSet: pc[self] = "Done"
               /\ UNCHANGED vars

Next == (\E self \in Clients: client(self))
           \/ Terminating

Spec == /\ Init /\ [][Next]_vars
        /\ \A self \in Clients : WF_vars(client(self))

Termination == <>(\A self \in ProcSet: pc[self] = "Done")

\* END TRANSLATION

Waiting == {line[i] : i \in 1..Len(line)}

TypeOK ==
  /\ holder \in Clients \cup {Nobody}
  /\ line \in Seq(Clients)
  /\ pc \in [Clients -> {"Ask", "Enter", "Leave"}]

(* The holder is not waiting, and no client is in the line twice. *)
LineInv ==
  /\ holder \notin Waiting
  /\ \A i, j \in 1..Len(line) : line[i] = line[j] => i = j

(* No client loses the lock to another: it is free in between. *)
ExclusiveProp == [][holder = Nobody \/ holder' = Nobody]_holder

(* Every waiting client eventually gets the lock. *)
ServedProp == \A c \in Clients : c \in Waiting ~> holder = c
=============================================================================
