---- MODULE Thermostat ----
EXTENDS Naturals
VARIABLES target, isOn

TypeOK == target \in 16..20 /\ isOn \in BOOLEAN
Init == target = 18 /\ isOn = TRUE

SetTarget(degrees) == isOn /\ degrees \in 16..20 /\ target' = degrees /\ UNCHANGED isOn
Eco == SetTarget(16)
Dial(degrees) == SetTarget(degrees)
Toggle == isOn' = ~isOn /\ UNCHANGED target
Next == Eco \/ Toggle \/ \E degrees \in 17..21 : Dial(degrees)
====
