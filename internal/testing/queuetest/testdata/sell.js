// A service that announces each sale with a confirmed publish. With BUG=1 its release is a plain DEL.
const { randomUUID } = require('node:crypto');
const http = require('node:http');
const amqp = require('amqplib');
const Redis = require('ioredis');

const RELEASE = 'if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end';

async function main() {
  const redis = new Redis();
  const connection = await amqp.connect('amqp://localhost?heartbeat=5');
  const channel = await connection.createConfirmChannel();
  await channel.assertExchange('shop', 'topic');

  async function sell() {
    const token = randomUUID();
    const deadline = performance.now() + 10_000;
    if (!(await redis.set('lock:stock', token, 'EX', 10, 'NX'))) return 409;
    try {
      if (performance.now() > deadline) return 503;
      channel.publish('shop', 'sold', Buffer.from('one more'));
      await channel.waitForConfirms();
      return 200;
    } finally {
      if (process.env.BUG) await redis.del('lock:stock');
      else await redis.eval(RELEASE, 1, 'lock:stock', token);
    }
  }
  http.createServer(async (_, res) => res.writeHead(await sell().catch(() => 500)).end()).listen(3000);
}
main();
