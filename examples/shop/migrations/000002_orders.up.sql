CREATE TABLE orders (id serial PRIMARY KEY, customer int NOT NULL REFERENCES customers, product int NOT NULL REFERENCES products);
