CREATE TABLE customers (id serial PRIMARY KEY, email text UNIQUE NOT NULL, password_sha256 text NOT NULL);
CREATE TABLE products (id serial PRIMARY KEY, name text NOT NULL, stock int NOT NULL);
