// Pays or cancels an open order. A release with another LOCK_PREFIX does not exclude this one.
const http = require('node:http');
const { redis, withLock } = require('./lock');

const prefix = process.env.LOCK_PREFIX ?? 'lock:order';

http.createServer(async (req, res) => {
  const [, , id, action] = req.url.split('/');
  res.statusCode = await withLock(`${prefix}:${id}`, async () => {
    if (await redis.get(`order:${id}`)) return 409;
    await redis.multi().set(`order:${id}`, action).incr(`count:${action}`).exec();
    return 200;
  }).catch(() => 503);
  res.end();
}).listen(3000);
