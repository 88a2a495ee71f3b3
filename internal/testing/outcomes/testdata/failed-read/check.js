const Redis = require('ioredis');

const redis = new Redis();
redis.get('calls').then((calls) => {
  console.log(`calls is ${calls}`);
  process.exit(Number(calls) >= 9 ? 0 : 1);
});
