--------------------------- MODULE MCTransaction ---------------------------
\* Named constant values for the finite models of Transaction. Each value for
\* Ops is a sequence of transactions, and each transaction lists its operation
\* on every key.
EXTENDS Transaction

\* For Ops: one transaction puts both keys. The other inserts key 2, which
\* requires it to be absent.
PutAndInsert == << <<"put", "put">>, <<"none", "insert">> >>
\* For Ops: one transaction puts both keys, and the other deletes both.
PutAndDelete == << <<"put", "put">>, <<"delete", "delete">> >>
\* For Ops: a single transaction checks that key 1 exists and inserts key 2.
CheckAndInsert == << <<"check", "insert">> >>
\* For Ops: two transactions put the same key.
OneKeyTwice == << <<"put">>, <<"put">> >>
\* For Ops: one transaction inserts key 1 and puts key 2. The other checks that
\* key 1 exists and deletes key 2, so it can commit only once key 1 is written.
InsertPutAndCheckDelete == << <<"insert", "put">>, <<"check", "delete">> >>

\* For Tokens: each transaction has its own idempotency token.
OwnTokens == [t \in DOMAIN Ops |-> t]
\* For Tokens: all share one token, so they are retries of one request.
OneToken == [t \in DOMAIN Ops |-> 1]
=============================================================================
