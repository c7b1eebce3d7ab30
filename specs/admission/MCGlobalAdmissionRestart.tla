--------------------- MODULE MCGlobalAdmissionRestart ---------------------
\* A model in which the server may restart at any time, and one restart may
\* begin with a full bucket.
EXTENDS GlobalAdmission
=============================================================================
