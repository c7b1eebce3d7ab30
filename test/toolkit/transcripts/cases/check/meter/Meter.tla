---- MODULE Meter ----
EXTENDS Naturals, TLC
VARIABLE level
Limit == 6
Init == level = 0
Rise == level < Limit /\ level' = level + 1
Spec == Init /\ [][Rise]_level /\ WF_level(Rise)
Low == level < 5
Bounded == level <= Limit
Fills == level = 2 => <>(level = 6)
Drains == level = 2 => <>(level = 0)
Stays == level = 2 => [](level = 2)
Leave == level = 1 => TLCSet("exit", TRUE)
Quit == Rise /\ (level = 1 => TLCSet("exit", TRUE))
Guess == level < 3 /\ level' = level + RandomElement({1, 2})
====
