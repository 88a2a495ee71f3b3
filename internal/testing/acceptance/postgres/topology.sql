CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL, fence bigint NOT NULL DEFAULT 0);
INSERT INTO accounts VALUES (1, 100);

CREATE TABLE leases (name text PRIMARY KEY, owner text, expires_at timestamptz NOT NULL, fence bigint NOT NULL);
