CREATE TABLE turns (name varchar(9) PRIMARY KEY, owner varchar(40), ends bigint NOT NULL);
INSERT INTO turns VALUES ('job', NULL, 0);
CREATE TABLE counts (id int PRIMARY KEY, n int NOT NULL);
INSERT INTO counts VALUES (1, 0);
