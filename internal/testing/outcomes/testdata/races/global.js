// Orders are stored under their buyer. With the argument "bug", all requests keep that in one variable.
const http = require('node:http');
const Redis = require('ioredis');

const redis = new Redis();
const everyone = {};

async function order(state, buyer) {
  state.buyer = buyer;
  await redis.get('sold');
  await redis.incr('sold');
  return await redis.rpush('orders', state.buyer);
}

http.createServer(async (request, response) => {
  const done = await order(process.argv[2] === 'bug' ? everyone : {}, request.url).catch(() => false);
  response.writeHead(done ? 200 : 500).end();
}).listen(3000);
