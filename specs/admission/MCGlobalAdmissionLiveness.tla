--------------------- MODULE MCGlobalAdmissionLiveness ---------------------
\* Checks that, under fairness, neither of two routers starves unless the server
\* restarts infinitely often.
EXTENDS GlobalAdmission
=============================================================================
