--------------------- MODULE MCGlobalAdmissionLowWater ---------------------
\* A model with requests of different costs. Routers ask for tokens before they
\* run out, and a new grant replaces the remainder of the previous one.
EXTENDS GlobalAdmission
=============================================================================
