CREATE TABLE wallets (owner text PRIMARY KEY, cents integer NOT NULL);
