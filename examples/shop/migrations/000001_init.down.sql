DROP TABLE products, customers;
