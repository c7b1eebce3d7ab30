----------------------- MODULE MCGlobalAdmissionTwo -----------------------
\* A model with two routers that together can hold more tokens than the table
\* earns in one token lifetime. It exercises the bound on spending, duplicate
\* grants and expiry.
EXTENDS GlobalAdmission
=============================================================================
