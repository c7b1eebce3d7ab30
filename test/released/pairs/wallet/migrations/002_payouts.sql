CREATE TABLE payouts (
  id serial PRIMARY KEY,
  owner text NOT NULL REFERENCES wallets,
  cents integer NOT NULL
);
