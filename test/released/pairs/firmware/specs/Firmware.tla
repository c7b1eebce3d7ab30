---- MODULE Firmware ----
EXTENDS Naturals
CONSTANT Latest
VARIABLE version

Init == version = 0
Report(v) == version' = IF v > version THEN v ELSE version
Next == \E v \in 1..Latest : Report(v)

TypeOK == version \in 0..Latest
====
