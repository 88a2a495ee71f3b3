CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL, fence bigint NOT NULL DEFAULT 0);
INSERT INTO accounts VALUES (1, 100), (2, 100);

CREATE TABLE leases (name text PRIMARY KEY, owner text, expires_at timestamptz);
CREATE TABLE leaders (name text PRIMARY KEY, owner text, seen timestamptz);
CREATE SEQUENCE tokens;

CREATE TABLE shedlock (name text PRIMARY KEY, lock_until timestamp NOT NULL, locked_by text NOT NULL);
CREATE TABLE locks (name text PRIMARY KEY);
CREATE TABLE jobs (id int PRIMARY KEY, runs int NOT NULL DEFAULT 0, locked_by text, locked_until bigint);
CREATE TABLE ledger (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, client int UNIQUE, amount int);

CREATE FUNCTION set_balance(amount bigint) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    UPDATE accounts SET balance = amount WHERE id = 1;
END $$;

CREATE VIEW balances AS TABLE accounts;
