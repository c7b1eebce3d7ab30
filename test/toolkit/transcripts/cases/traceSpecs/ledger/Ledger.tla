---- MODULE Ledger ----
\* Each event raises one balance. The object that holds the events also holds data.
EXTENDS Naturals, Sequences, Json
VARIABLES balances, at
vars == <<balances, at>>
Run == JsonDeserialize("run.json")
Init == balances = Run.opening /\ at = 1
Deposit ==
  /\ at <= Len(Run.events)
  /\ LET event == Run.events[at] IN
       /\ event.balance = balances[event.account] + 1
       /\ event.day = Run.days[at]
       /\ balances' = [balances EXCEPT ![event.account] = event.balance]
  /\ at' = at + 1

InitAccounts == balances = Run.accounts /\ at = 1
Skim == at <= Len(Run.events) /\ Run.events[at].balance > 0 /\ at' = at + 1 /\ UNCHANGED balances

Lines == ndJsonDeserialize("balances.ndjson")
InitOne == balances = 0 /\ at = 1
Raise == at <= Len(Lines) /\ balances' = balances + 1 /\ balances' = Lines[at].balance /\ at' = at + 1
Wait == balances > 5 /\ at <= Len(Lines) /\ UNCHANGED vars
Waiting == Raise \/ Wait
Branching == IF at <= Len(Lines) THEN Raise \/ UNCHANGED vars ELSE FALSE

Numbers == JsonDeserialize("numbers.json")
Count == at <= Len(Numbers.counts) /\ Numbers.counts[at] = at /\ at' = at + 1 /\ UNCHANGED balances
Pay == balances < Len(Numbers.sums) /\ Numbers.sums[balances + 1] <= 5 /\ balances' = balances + 1 /\ UNCHANGED at
Pair == Count \/ Pay
====
