---- MODULE Baton ----
EXTENDS Naturals, TLC
CONSTANT Runner
VARIABLES holder, laps
vars == <<holder, laps>>
Init == holder \in Runner /\ laps = 0
Pass == holder' \in Runner \ {holder} /\ UNCHANGED laps
Run == laps' = laps + 1 /\ UNCHANGED holder
Spec == Init /\ [][Pass]_vars /\ WF_vars(Pass)
Race == Init /\ [][Run]_vars /\ WF_vars(Run)
Renamings == Permutations(Runner)
Short == laps < 3
Rests == \E r \in Runner : <>[](holder = r)
Moves == \A r \in Runner : holder = r ~> holder # r
Finishes == <>(laps = 9)
Starts == <>(laps > 0)
Rest == laps > 0 /\ UNCHANGED vars
Sprint == Init /\ [][Run \/ Rest]_vars /\ WF_vars(laps = 0 /\ Run)
Keeps == \A r \in Runner : [](holder = r => laps < 5)
Unfair == Spec /\ WF_vars(Run)
Stays == [](laps = 1 => [](laps = 1))
IfMany == Runner # {} => [](laps < 5)
Each == \A r \in Runner : laps = 1 /\ [](laps < 5)
Refines == Moves /\ Keeps
====
