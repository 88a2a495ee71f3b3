CREATE TABLE counters (id INT PRIMARY KEY, doc JSON, `set` INT NOT NULL, `where` INT NOT NULL, n INT NOT NULL);
INSERT INTO counters VALUES (1, '{"n": 0}', 0, 0, 0);
