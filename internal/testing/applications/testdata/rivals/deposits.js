// Takes a deposit, and leaves its fee to fees.js.
const http = require('node:http');
const { Queue } = require('bullmq');
const { redis, withLock } = require('./lock');

const fees = new Queue('fees', { connection: redis }).on('error', () => {});

http.createServer(async (req, res) => {
  try {
    await withLock('lock:account:7', async () => {
      await redis.set('balance:7', Number(await redis.get('balance:7')) + 100);
    });
    await fees.add('fee', { account: 7 });
  } catch {
    res.statusCode = 503;
  }
  res.end();
}).listen(3000);
