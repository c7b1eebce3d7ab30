---- MODULE Wizard ----
EXTENDS Naturals
VARIABLES page, sent

Init == page = 1 /\ sent = FALSE
Forward == page < 3 /\ page' = page + 1 /\ UNCHANGED sent
Back == ~sent /\ page > 1 /\ page' = page - 1 /\ UNCHANGED sent
Send == ~sent /\ page = 3 /\ sent' = TRUE /\ UNCHANGED page
Next == Forward \/ Back \/ Send

SentFromReview == sent => page = 3
====
