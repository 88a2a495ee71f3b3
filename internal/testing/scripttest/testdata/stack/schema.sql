CREATE TABLE counters (id integer PRIMARY KEY, total integer NOT NULL);
INSERT INTO counters VALUES (1, 0);
