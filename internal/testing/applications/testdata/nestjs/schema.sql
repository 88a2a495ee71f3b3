CREATE TABLE wallets (
  id integer PRIMARY KEY,
  owner text NOT NULL,
  balance integer NOT NULL
);

CREATE TABLE withdrawals (
  id serial PRIMARY KEY,
  wallet_id integer NOT NULL REFERENCES wallets,
  cents integer NOT NULL,
  iban text NOT NULL,
  created_at timestamp(3) NOT NULL DEFAULT CURRENT_TIMESTAMP
);

INSERT INTO wallets VALUES (7, 'ada', 100000);
