// Creates the tables, and chooses the fee in Redis. It leaves both connections open.
const Redis = require('ioredis');
const { Pool } = require('pg');

require('./schema.js')(new Pool()).then(() => new Redis().set('fee', 5));
