CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL);
INSERT INTO accounts VALUES (1, 100), (2, 100);

CREATE TABLE leases (name varchar(64) PRIMARY KEY, owner varchar(64), expires_at datetime(3) NOT NULL, fence bigint NOT NULL DEFAULT 0);
INSERT INTO leases VALUES ('doc', NULL, '2000-01-01', 0);

CREATE TABLE claims (name varchar(64) PRIMARY KEY, owner varchar(64) NOT NULL, expires_at datetime(3));

CREATE TABLE jobs (id int AUTO_INCREMENT PRIMARY KEY, state varchar(8) NOT NULL) AUTO_INCREMENT = 7;
INSERT INTO jobs (id, state) VALUES (1, 'new');

CREATE TABLE audit (id int AUTO_INCREMENT PRIMARY KEY, job int, FOREIGN KEY (job) REFERENCES jobs (id) ON DELETE CASCADE);
CREATE TRIGGER audits AFTER INSERT ON jobs FOR EACH ROW INSERT INTO audit (job) VALUES (NEW.id);
INSERT INTO audit (job) VALUES (1);
