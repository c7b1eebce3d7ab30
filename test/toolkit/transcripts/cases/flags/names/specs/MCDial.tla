---- MODULE MCDial ----
EXTENDS Dial
Two == 2
BelowTwo == x < 2
====
