---- MODULE Post ----
EXTENDS Sequences
(* --algorithm Post {
  variables sent = FALSE;
  macro Mail() { call Send() }
  procedure Send() { Stamp: sent := TRUE; return }
  fair process (clerk = 1) { Begin: Mail() }
} *)
TypeOK == sent \in BOOLEAN
Sent == <>sent
====
