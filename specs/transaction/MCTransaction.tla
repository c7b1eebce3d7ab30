--------------------------- MODULE MCTransaction ---------------------------
\* Named constant values for the finite models of Transaction. Each value for
\* Ops is a sequence of transactions, and each transaction lists its operation
\* on every key. OwnTokens gives each transaction its own idempotency token, and
\* OneToken makes them retries of one request.
EXTENDS Transaction

PutAndInsert == << <<"put", "put">>, <<"none", "insert">> >>
PutAndDelete == << <<"put", "put">>, <<"delete", "delete">> >>
CheckAndInsert == << <<"check", "insert">> >>
OneKeyTwice == << <<"put">>, <<"put">> >>
Crossed == << <<"insert", "put">>, <<"check", "delete">> >>

OwnTokens == [t \in DOMAIN Ops |-> t]
OneToken == [t \in DOMAIN Ops |-> 1]
=============================================================================
