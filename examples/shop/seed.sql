INSERT INTO customers (email, password_sha256) VALUES ('buyer@example.com', encode(sha256('secret'), 'hex'));
INSERT INTO products (name, stock) VALUES ('teapot', 50);
