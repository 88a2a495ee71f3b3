CREATE TABLE leases (
    name       varchar(64) PRIMARY KEY,
    owner      varchar(64),
    expires_at datetime(3) NOT NULL,
    fence      bigint NOT NULL
);
INSERT INTO leases VALUES ('report', NULL, '2000-01-01', 0);

CREATE TABLE reports (id int PRIMARY KEY, author varchar(64), fence bigint NOT NULL);
INSERT INTO reports VALUES (1, NULL, 0);
