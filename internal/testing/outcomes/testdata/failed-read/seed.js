const Redis = require('ioredis');

const redis = new Redis();
redis.set('calls', 9).finally(() => redis.disconnect());
