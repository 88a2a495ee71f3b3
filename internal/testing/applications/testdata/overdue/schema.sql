CREATE TABLE orders (id int PRIMARY KEY, state text NOT NULL, placed timestamptz NOT NULL);
