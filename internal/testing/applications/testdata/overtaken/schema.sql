CREATE TABLE pages (name text PRIMARY KEY, revision int NOT NULL);
INSERT INTO pages VALUES ('home', 0);
