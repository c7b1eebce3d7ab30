--------------------------- MODULE MCPointInTime ---------------------------
\* The root module for the finite models of PointInTime, in which a table is
\* restored while it is written to and splits. Each cfg sets the bounds.
EXTENDS PointInTime
=============================================================================
