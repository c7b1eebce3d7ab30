---------------------- MODULE MCGlobalAdmissionThree ----------------------
\* A model in which three routers compete for one bucket, with small grants.
EXTENDS GlobalAdmission
=============================================================================
