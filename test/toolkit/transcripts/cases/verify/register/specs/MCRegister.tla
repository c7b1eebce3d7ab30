---- MODULE MCRegister ----
EXTENDS Register
====
