INSERT INTO orders VALUES (7, 'open', '2020-01-01');
